//! Encrypts connections with TLS, if `cluster.toml` has a section `[tls]`.
//!
//! Only the server shows a certificate. It comes from the cluster's own [`Authority`], or from [files](TlsFiles).
//! Whether the client is accepted is decided by the [handshake](crate::handshake) or by the token, as without TLS.

mod authority;
mod file_identity;
mod identity;

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, UNIX_EPOCH};

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, ClientConfig, Error, InvalidMessage, RootCertStore};
use serde::Deserialize;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

pub use self::authority::{Authority, AuthorityError};
pub(crate) use self::identity::Identity;
use crate::system;

/// What helps if a key or a signature is of a kind that this program does not know.
const OTHER_KINDS: &str = if cfg!(feature = "aws-lc") {
    "Use ECDSA with P-256"
} else {
    "Use ECDSA with P-256, or install ftq with `--features aws-lc`, which knows more kinds"
};

/// Why a client refuses a server that answers without encryption.
pub(crate) const NO_TLS: &str = "it does not use TLS. All machines need the same cluster.toml";
/// Why a client refuses a server whose certificate is not from the authority of the secret.
pub(crate) const OTHER_AUTHORITY: &str =
    "the node does not know the cluster's secret, or its certificate is from files";

/// Where the certificates of a cluster come from.
#[derive(Clone, Debug)]
pub enum Tls {
    /// Each server issues its own, with the authority that is derived from the secret.
    FromSecret(Arc<Authority>),
    /// The operator provides them.
    Files(TlsFiles),
}

/// The section `[tls]`, before it is checked.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct TlsSection {
    #[serde(default)]
    from_secret: bool,
    certificate: Option<PathBuf>,
    key: Option<PathBuf>,
    authority: Option<PathBuf>,
}

/// Why the section `[tls]` is refused.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TlsSectionError {
    #[error("use either from_secret = true, or all of certificate, key and authority. Without the section, TLS is off")]
    Keys,
    #[error(transparent)]
    Authority(#[from] AuthorityError),
}

impl TlsSection {
    /// Returns what the section means in a `cluster.toml` with this secret. Relative paths start at `folder`.
    pub(crate) fn check(self, secret: &str, folder: &Path) -> Result<Tls, TlsSectionError> {
        match (self.from_secret, self.certificate, self.key, self.authority) {
            (true, None, None, None) => Ok(Tls::FromSecret(Arc::new(Authority::derive(secret)?))),
            (false, Some(certificate), Some(key), Some(authority)) => Ok(Tls::Files(TlsFiles {
                certificate: folder.join(certificate),
                key: folder.join(key),
                authority: folder.join(authority),
                roots: Arc::default(),
            })),
            _ => Err(TlsSectionError::Keys),
        }
    }
}

/// The files of the section `[tls]`, all in PEM.
#[derive(Clone, Debug)]
pub struct TlsFiles {
    /// The certificate of this machine, followed by those that connect it with the authority.
    pub certificate: PathBuf,
    /// The private key of the certificate.
    pub key: PathBuf,
    /// The certificate of the authority that signed the certificates of the other nodes.
    pub authority: PathBuf,
    /// The last usable contents of `authority`. They serve while a tool writes the file.
    roots: Arc<Mutex<Option<Arc<RootCertStore>>>>,
}

/// A connection, encrypted or not.
pub(crate) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

impl TlsFiles {
    /// Reads the file of the authority.
    fn read_authority(&self) -> Result<Arc<RootCertStore>, String> {
        let mut roots = RootCertStore::empty();
        for certificate in certificates(&self.authority)? {
            let added = roots.add(certificate);
            added.map_err(|error| format!("{}: {error}", self.authority.display()))?;
        }
        let roots = Arc::new(roots);
        *self.roots.lock().unwrap_or_else(PoisonError::into_inner) = Some(Arc::clone(&roots));
        Ok(roots)
    }

    /// Returns the authority that the file has now, or else the last one that it had.
    fn authority(&self) -> Result<Arc<RootCertStore>, String> {
        self.read_authority()
            .or_else(|why| self.roots.lock().unwrap_or_else(PoisonError::into_inner).clone().ok_or(why))
    }
}

impl Tls {
    /// Returns the certificate of the authority in PEM, for clients such as curl.
    ///
    /// # Errors
    /// Its file cannot be read.
    pub fn authority_pem(&self) -> Result<String, String> {
        match self {
            Tls::FromSecret(authority) => Ok(authority.pem()),
            Tls::Files(files) => {
                // The file can also have a private key.
                let text = system::read_short(&files.authority)?;
                let ends = text.split_inclusive("-----END CERTIFICATE-----");
                let sections = ends.filter_map(|part| Some(&part[part.rfind("-----BEGIN CERTIFICATE-----")?..]));
                Ok(sections.flat_map(|section| [section, "\n"]).collect())
            }
        }
    }

    /// Encrypts a connection that this process has opened to `host`.
    ///
    /// # Errors
    /// The server shows no valid certificate that the authority has signed for `host`.
    pub(crate) async fn connect(&self, host: &str, stream: TcpStream) -> Result<Box<dyn Stream>, String> {
        let (roots, name) = match self {
            Tls::FromSecret(authority) => authority.expectation(host),
            Tls::Files(files) => (files.authority()?, server_name(host)?),
        };
        let config = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions();
        let config = config.map_err(|error| error.to_string())?;
        let config = config.with_root_certificates(roots).with_no_client_auth();
        let stream = TlsConnector::from(Arc::new(config)).connect(name, stream).await;
        let stream = stream.map_err(|error| match error.downcast::<Error>() {
            Ok(Error::InvalidCertificate(_)) if matches!(self, Tls::FromSecret(_)) => OTHER_AUTHORITY.to_owned(),
            Ok(Error::InvalidMessage(InvalidMessage::InvalidContentType)) => NO_TLS.to_owned(),
            Ok(error) => explain(&error),
            Err(error) => format!("TLS failed: {error}"),
        })?;
        Ok(Box::new(stream))
    }
}

/// Returns why a server is refused, and what helps. The text does not contain the current time, so a log needs it only once.
fn explain(error: &Error) -> String {
    match error {
        Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. }) => format!(
            "its certificate expired on {}. Replace the certificate, which needs no restart, or correct this machine's clock",
            date(*not_after)
        ),
        Error::InvalidCertificate(CertificateError::NotValidYetContext { not_before, .. }) => format!(
            "its certificate is not valid before {}. Wait until then, or correct this machine's clock",
            date(*not_before)
        ),
        Error::InvalidCertificate(CertificateError::UnknownIssuer | CertificateError::BadSignature) => {
            "its certificate is from an unknown authority. Add that authority to the file `authority` of [tls]"
                .to_owned()
        }
        Error::InvalidCertificate(CertificateError::NotValidForNameContext { expected, .. }) => format!(
            "its certificate is not for the host {}. Use one that has this host as a subjectAltName",
            expected.to_str()
        ),
        Error::InvalidCertificate(
            CertificateError::UnsupportedSignatureAlgorithmContext { .. }
            | CertificateError::UnsupportedSignatureAlgorithmForPublicKeyContext { .. },
        ) => format!("its certificate has a kind of signature that this ftq cannot check. {OTHER_KINDS}"),
        error => format!("TLS failed: {error}"),
    }
}

/// Returns a date of a certificate as text. Its year has four digits (RFC 5280, 4.1.2.5), as `httpdate` requires.
fn date(time: UnixTime) -> String {
    httpdate::fmt_http_date(UNIX_EPOCH + Duration::from_secs(time.as_secs()))
}

fn server_name(host: &str) -> Result<ServerName<'static>, String> {
    ServerName::try_from(host.to_owned()).map_err(|_| format!("a certificate cannot name the host {host}"))
}

fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    #[cfg(feature = "aws-lc")]
    let provider = rustls::crypto::aws_lc_rs::default_provider();
    #[cfg(not(feature = "aws-lc"))]
    #[allow(deprecated, reason = "the manual says what ring lacks, and how to get aws-lc")]
    let provider = rustls::crypto::ring::default_provider();
    // The first random number of a process is slow. A node must draw it before it boots, not in a handshake while its election timer runs.
    let _ = provider.secure_random.fill(&mut [0]);
    Arc::new(provider)
}

/// Reads the certificates of a file, at least one.
fn certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let text = system::read_short(file)?;
    let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text.as_bytes()).collect();
    match certificates {
        Ok(certificates) if !certificates.is_empty() => Ok(certificates),
        Ok(_) => Err(format!("{}: it has no certificate in PEM", file.display())),
        Err(_) => Err(format!("{}: it has an incomplete or damaged certificate", file.display())),
    }
}
