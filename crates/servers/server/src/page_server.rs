//! Serves the page for a cluster of server processes. A click on a node kills its process.
//!
//! It is the page that runs Web Workers, with one more script: `processes.js` replaces each Worker by a connection to a process, with the same
//! messages in both directions. The server accepts only requests to `127.0.0.1` or `localhost` with its own port,
//! and none from other sites. `operator` has the further guards for real nodes.

mod local;
mod operator;
mod remote;
mod static_site;

use std::net::{SocketAddr, TcpListener};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use axum::extract::ws::{WebSocket, WebSocketUpgrade};
use axum::extract::{self, Request, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::get;
use axum::{Json, Router};
use node::codec::MESSAGE_BYTES_MAX;
use raft_core::{Feature, NodeId, PRIORITY_DEFAULT};

use crate::cluster_client::ClusterClient;
use crate::config::{ClusterConfig, Member};
use crate::site_files::SiteFiles;
use crate::sockets::close;
use crate::supervisor::Supervisor;
use crate::system;

pub use static_site::{SAVED_RUN, SavedRun, serve_alone};

/// The nodes that the page shows.
#[derive(Clone)]
pub enum Nodes {
    /// Child processes of this process.
    Local(Arc<Mutex<Supervisor>>),
    /// Nodes that were started separately, at their addresses in `cluster.toml`.
    Remote(RemoteStart),
}

/// How to start nodes that this process cannot start itself.
#[derive(Clone, Debug)]
pub struct RemoteStart {
    /// The path of `cluster.toml`. The socket of the [controller](crate::controller) is in the same folder, if there is a controller.
    pub config: PathBuf,
    /// The command that starts a node, with `{}` for its number. The page shows it if there is no controller.
    pub command: Option<String>,
}

/// The context of all requests.
struct Context {
    config: Arc<ClusterConfig>,
    /// Learns of the nodes that join.
    client: ClusterClient,
    nodes: Nodes,
    /// The HTML document, with `processes.js`.
    index: String,
}

/// Serves the page for the nodes of a cluster, on a thread of its own. Returns the address of the page, with its token if it
/// demands one. Port 0 takes any free port.
///
/// The page can do all that HTTP can, so it demands a token wherever HTTP would, even without `demands_token`.
///
/// # Errors
/// The page cannot be read or cannot show this cluster, or the port is in use.
pub fn serve(
    site: &SiteFiles,
    listen: SocketAddr,
    config: &Arc<ClusterConfig>,
    nodes: Nodes,
    demands_token: bool,
) -> Result<String, String> {
    let index = site.index()?;
    if !config.nodes.iter().zip(1..).all(|(node, number)| node.id.0 == number) {
        return Err("the page needs nodes that are numbered from 1 without a gap".to_owned());
    }
    let (listener, port) = bind(listen)?;
    let context = Arc::new(Context {
        config: Arc::clone(config),
        client: ClusterClient::open(config, Box::new(|_| {}))
            // The page can wipe all nodes, and start over.
            .inspect(|client| client.book().histories.follow_founding())?,
        nodes,
        // It must run before the first script of the page, which starts the nodes.
        index: without_offline(&index).replacen("<script", "<script src=\"/processes.js\"></script>\n  <script", 1),
    });
    let is_local = listen.ip().is_loopback() && config.nodes.iter().all(Member::is_local);
    let needs_token = demands_token || config.http_token.is_some() || !is_local;
    let token = needs_token.then(|| operator::Token::draw(port)).transpose()?;
    let query = token.as_ref().map(|token| format!("?token={}", token.text));
    let guard = middleware::from_fn_with_state(token, operator::guard);
    answer(listener, port, router(context, site).layer(guard))?;
    Ok(format!("http://127.0.0.1:{port}/{}", query.unwrap_or_default()))
}

/// Listens on an address. Returns the listener and its port. Port 0 takes any free port.
///
/// # Errors
/// The port is in use, or the system refuses.
pub fn bind(listen: SocketAddr) -> Result<(TcpListener, u16), String> {
    let bound = TcpListener::bind(listen).and_then(|listener| {
        listener.set_nonblocking(true)?;
        let port = listener.local_addr()?.port();
        Ok((listener, port))
    });
    bound.map_err(|error| format!("{listen}: {error}"))
}

/// Answers requests on a thread of its own until the process ends. Accepts only the browsers of this machine ([`only_this_page`]).
fn answer(listener: TcpListener, port: u16, router: Router) -> Result<(), String> {
    let router = router.layer(middleware::from_fn_with_state(port, only_this_page));
    let network = system::network()?;
    system::spawn("page", move || {
        let ended = network.block_on(async move {
            let listener = tokio::net::TcpListener::from_std(listener)?;
            axum::serve(listener, router).await
        });
        tracing::error!("the server of the page has ended: {ended:?}");
    })
}

/// Returns the document without the script that stores the site for offline use: without this server, the site is useless.
fn without_offline(index: &str) -> String {
    let script = index.find("offline.js").and_then(|at| {
        let end = index[at..].find("</script>")? + "</script>".len();
        Some(index[..at].rfind("<script")?..at + end)
    });
    script.map_or_else(|| index.to_owned(), |script| index[..script.start].to_owned() + &index[script.end..])
}

fn router(context: Arc<Context>, site: &SiteFiles) -> Router {
    // The browser may have stored the offline site of another server for this address. This server offers no service worker for it.
    let not_found = || async { StatusCode::NOT_FOUND };
    let router = Router::new()
        .route("/", get(index))
        .route("/processes.js", get(script))
        .route("/processes", get(running))
        .route("/processes/{id}", get(attach))
        .route("/sw.js", get(not_found));
    site.serve_beside(router).with_state(context)
}

/// Returns `processes.js`, after the variables that it needs.
async fn script(State(context): State<Arc<Context>>) -> Response {
    let slots = context.client.book().ids().last().map_or(0, |id| id.0);
    let separate = context.separate_nodes();
    let mut running = remote::reachable(&separate).await;
    if let Nodes::Local(nodes) = &context.nodes {
        let nodes = local::lock(nodes);
        running.extend((1..=slots).filter(|id| nodes.runs(NodeId(*id))));
    }
    let down: Vec<u8> = (1..=slots).filter(|id| !running.contains(id)).collect();
    let elsewhere = !separate.is_empty();
    let text = format!(
        "window.processes = {};\nwindow.processesDown = {down:?};\nwindow.processesElsewhere = {elsewhere};\nwindow.processesSlots = {slots};\n{}",
        context.config.nodes.len(),
        include_str!("processes.js")
    );
    let headers = [(header::CONTENT_TYPE, "text/javascript"), (header::CACHE_CONTROL, "no-store")];
    (headers, text).into_response()
}

/// Returns the numbers of the remote nodes that run. The page asks for them to find nodes that were restarted elsewhere.
async fn running(State(context): State<Arc<Context>>) -> Json<Vec<u8>> {
    Json(remote::reachable(&context.separate_nodes()).await)
}

/// Refuses requests from other sites, and requests to another host name: a hostile site can give its own name to this address.
async fn only_this_page(State(port): State<u16>, request: Request, next: Next) -> Response {
    let header_text =
        |headers: &HeaderMap, name| headers.get(name).and_then(|value| value.to_str().ok().map(str::to_owned));
    let host = header_text(request.headers(), header::HOST).unwrap_or_default();
    let origin = header_text(request.headers(), header::ORIGIN);
    if !is_own_host(&host, port) || origin.is_some_and(|origin| origin != format!("http://{host}")) {
        let why = format!("open this page as http://127.0.0.1:{port}/ on the machine that serves it\n");
        return (StatusCode::FORBIDDEN, why).into_response();
    }
    next.run(request).await
}

/// Reports whether the header `Host` names this server. Browsers leave out the port 80.
fn is_own_host(host: &str, port: u16) -> bool {
    let (name, named_port) = host.split_once(':').unwrap_or((host, "80"));
    ["127.0.0.1", "localhost"].contains(&name) && named_port == port.to_string()
}

/// Returns the page. Redirects first to an address with the settings of the cluster.
async fn index(State(context): State<Arc<Context>>, request: Request) -> Response {
    let query = request.uri().query().unwrap_or_default();
    let own = own_settings(&context, query);
    if !query.contains("election_min=") {
        return Redirect::temporary(&format!("/?{own}")).into_response();
    }
    if query != own && operator::is_from_other_site(request.headers()) {
        return operator::question(request.headers(), query);
    }
    ([(header::CACHE_CONTROL, "no-store")], Html(context.index.clone())).into_response()
}

/// Returns the query with the settings of the cluster, and with those of `query` that do not reach the nodes.
fn own_settings(context: &Context, query: &str) -> String {
    let timing = context.config.timing;
    let ms = |duration: raft_core::Duration| duration.0 / 1_000;
    let is_off = |feature: &&Feature| !context.config.features.has(**feature);
    let mut options: String =
        Feature::ALL.iter().filter(is_off).map(|feature| format!("&{}=off", feature.name())).collect();
    let members = context.client.book().members();
    let unusual = members.iter().filter(|node| node.priority != PRIORITY_DEFAULT);
    let priorities: Vec<String> = unusual.map(|node| format!("{}:{}", node.id.0, node.priority)).collect();
    if !priorities.is_empty() {
        options += &format!("&priorities={}", priorities.join(","));
    }
    // A visitor still chooses how the page looks, and which lesson it opens.
    let is_visitors = |field: &&str| {
        let name = field.split('=').next().unwrap_or_default();
        ["view", "theme", "lang", "learn", "embed", "hall"].contains(&name)
    };
    for field in query.split('&').filter(is_visitors) {
        options += &format!("&{field}");
    }
    format!(
        "election_min={}&election_max={}&heartbeat={}&snapshot={}&delay=0&jitter=0{options}",
        ms(timing.election_min),
        ms(timing.election_max),
        ms(timing.heartbeat),
        context.config.compact_after,
    )
}

/// Attaches the page to a node.
async fn attach(
    State(context): State<Arc<Context>>,
    extract::Path(id): extract::Path<u8>,
    upgrade: WebSocketUpgrade,
) -> Response {
    upgrade
        .max_message_size(MESSAGE_BYTES_MAX)
        .max_frame_size(MESSAGE_BYTES_MAX)
        .on_upgrade(move |socket| async move { context.attach(NodeId(id), socket).await })
}

impl Context {
    /// Returns the founders and members that this process does not start.
    fn separate_nodes(&self) -> Vec<Member> {
        let book = self.client.book();
        let is_separate = |id: &NodeId| matches!(self.nodes, Nodes::Remote(_)) || self.config.member(*id).is_err();
        book.ids().into_iter().filter(is_separate).filter_map(|id| book.addresses(id).into_iter().next()).collect()
    }

    /// Attaches the page to a node, until the page or the node ends.
    async fn attach(&self, id: NodeId, socket: WebSocket) {
        let separate = self.separate_nodes().into_iter().find(|node| node.id == id);
        match (&self.nodes, separate, self.config.member(id).is_ok()) {
            (Nodes::Local(nodes), _, true) => local::attach(nodes, id, self.config.made_ms, socket).await,
            (Nodes::Remote(start), Some(node), true) => remote::attach(&self.config, &node, Some(start), socket).await,
            (_, Some(node), _) => remote::attach(&self.config, &node, None, socket).await,
            (_, None, _) => close(socket, "it is not a member").await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::is_own_host;

    #[test]
    fn only_port_80_may_be_left_out_of_the_host() {
        for (host, port) in [("localhost", 80), ("127.0.0.1:80", 80), ("localhost:8080", 8080)] {
            assert!(is_own_host(host, port), "{host}");
        }
        for (host, port) in [("localhost", 8080), ("localhost:8080", 80), ("ftqueue.test", 80), ("", 80)] {
            assert!(!is_own_host(host, port), "{host}");
        }
    }
}
