//! Issues certificates, and sends HTTPS requests over connections that show the certificate of the node.

use std::fs;
use std::io::{self, BufRead as _, BufReader, ErrorKind, Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::sync::Arc;

use raft_core::NodeId;
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use rustls::pki_types::CertificateDer;
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use server::config::ClusterConfig;
use server::tls::Tls;
use test_kit::waiting::WITHIN;

/// A certificate authority.
pub(super) struct Authority {
    issuer: Issuer<'static, KeyPair>,
    client: Arc<ClientConfig>,
}

impl Authority {
    /// Creates an authority, and writes its certificate to `ca.pem`.
    pub(super) fn new(folder: &Path) -> Authority {
        let key = KeyPair::generate().unwrap();
        let mut parameters = CertificateParams::new(Vec::new()).unwrap();
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let certificate = parameters.self_signed(&key).unwrap();
        fs::write(folder.join("ca.pem"), certificate.pem()).unwrap();
        let mut roots = RootCertStore::empty();
        roots.add(certificate.der().clone()).unwrap();
        #[allow(deprecated, reason = "the servers use ring, too")]
        let client = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
        let client = client.with_safe_default_protocol_versions().unwrap();
        let mut client = client.with_root_certificates(roots).with_no_client_auth();
        // A resumed session would report the certificate of an earlier connection.
        client.resumption = rustls::client::Resumption::disabled();
        Authority { issuer: Issuer::new(parameters, key), client: Arc::new(client) }
    }

    /// Overwrites the key and the certificate of the nodes, and returns the certificate.
    pub(super) fn certify(&self, config: &ClusterConfig) -> CertificateDer<'static> {
        let Some(Tls::Files(files)) = &config.tls else {
            panic!("the cluster has no files to renew");
        };
        let key = KeyPair::generate().unwrap();
        let parameters = CertificateParams::new(vec![config.nodes[0].host.clone()]).unwrap();
        let certificate = parameters.signed_by(&key, &self.issuer).unwrap();
        fs::write(&files.key, key.serialize_pem()).unwrap();
        fs::write(&files.certificate, certificate.pem()).unwrap();
        certificate.der().clone()
    }

    pub(super) fn connect(&self, config: &ClusterConfig, id: NodeId) -> io::Result<Connection> {
        let node = config.member(id).unwrap();
        let mut socket = TcpStream::connect((node.host.as_str(), node.port))?;
        socket.set_read_timeout(Some(WITHIN))?;
        socket.set_nodelay(true)?;
        let mut tls = ClientConnection::new(Arc::clone(&self.client), node.host.clone().try_into().unwrap()).unwrap();
        tls.complete_io(&mut socket)?;
        Ok(Connection {
            host: format!("{}:{}", node.host, node.port),
            stream: BufReader::new(StreamOwned::new(tls, socket)),
        })
    }
}

/// A connection to a node that stays open between requests.
pub(super) struct Connection {
    host: String,
    stream: BufReader<StreamOwned<ClientConnection, TcpStream>>,
}

impl Connection {
    pub(super) fn certificate(&self) -> Option<&CertificateDer<'static>> {
        self.stream.get_ref().conn.peer_certificates()?.first()
    }

    /// Posts JSON with an `Idempotency-Key`. Returns the status and the body of the answer.
    pub(super) fn post(&mut self, path: &str, key: &str, body: &str) -> io::Result<(u16, String)> {
        let (host, length) = (&self.host, body.len());
        let request = format!(
            "POST {path} HTTP/1.1\r\nHost: {host}\r\nIdempotency-Key: {key}\r\nContent-Type: application/json\r\n\
             Content-Length: {length}\r\n\r\n{body}"
        );
        self.stream.get_mut().write_all(request.as_bytes())?;
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            if self.stream.read_line(&mut head)? == 0 {
                return Err(ErrorKind::UnexpectedEof.into());
            }
        }
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
        let mut body = vec![0; length.expect(&head).parse().unwrap()];
        self.stream.read_exact(&mut body)?;
        Ok((head.split(' ').nth(1).unwrap().parse().unwrap(), String::from_utf8(body).unwrap()))
    }
}
