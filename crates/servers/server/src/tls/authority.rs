//! The certificate authority that a cluster derives from its secret.
//!
//! Every program that knows the secret computes the same key, so it can issue certificates and check those of others
//! without any file.
//!
//! A certificate proves only that its server knows the secret. So a server issues one for whichever name the client has
//! asked for, and aliases, proxies and moved nodes need no configuration. Certificates never expire: a server's key
//! exists only in its memory, next to the secret that could issue another, so an expiry would protect nothing and would
//! let a wrong clock stop the cluster.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

use hkdf::Hkdf;
use p256::pkcs8::EncodePrivateKey as _;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose, IsCa, KeyPair,
    KeyUsagePurpose, SanType, SerialNumber, date_time_ymd,
};
use rustls::pki_types::{PrivatePkcs8KeyDer, ServerName};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::{CertifiedKey, SigningKey};
use rustls::{RootCertStore, ServerConfig};
use sha2::Sha256;
use tokio_rustls::TlsAcceptor;

use super::provider;

/// The least number of hexadecimal digits in the secret. Anybody who connects sees a signature, and can test guesses
/// against it offline.
const SECRET_DIGITS_MIN: usize = 64;
/// The least number of different digits in the secret. A random secret has fewer with a probability below 10⁻¹⁸.
const DIFFERENT_DIGITS_MIN: usize = 8;
/// The name that `ftq` asks for when it connects to an IP address. Behind a NAT, the server cannot know that address.
const ANY_SERVER: &str = "ftqueue.invalid";

/// Why no authority or certificate can be made.
#[derive(Debug, thiserror::Error)]
pub enum AuthorityError {
    /// The secret could be guessed.
    #[error(
        "from_secret needs a secret of at least {SECRET_DIGITS_MIN} random hexadecimal digits, because others could \
         guess one that a person has chosen. `openssl rand -hex 32` prints such a secret"
    )]
    WeakSecret,
    /// The derived number is not a key. That happens for one in 2³² secrets.
    #[error("no key can be derived from this secret: use another one")]
    NoKey,
    /// rcgen has failed.
    #[error("a certificate cannot be issued: {0}")]
    Certificate(#[from] rcgen::Error),
    /// rustls has failed.
    #[error("TLS cannot be set up: {0}")]
    Tls(#[from] rustls::Error),
}

/// The authority of a cluster with `from_secret = true`.
pub struct Authority {
    issuer: CertifiedIssuer<'static, KeyPair>,
    roots: Arc<RootCertStore>,
    handshake_secret: [u8; 32],
}

impl Authority {
    /// Returns the authority of this secret. Users keep its certificate, so its key and its name must never change.
    pub(crate) fn derive(secret: &str) -> Result<Authority, AuthorityError> {
        let is_hexadecimal = secret.len() >= SECRET_DIGITS_MIN && secret.bytes().all(|digit| digit.is_ascii_hexdigit());
        let lowercase = secret.to_ascii_lowercase();
        let different = "0123456789abcdef".chars().filter(|digit| lowercase.contains(*digit));
        if !is_hexadecimal || different.count() < DIFFERENT_DIGITS_MIN {
            return Err(AuthorityError::WeakSecret);
        }
        let hkdf = Hkdf::<Sha256>::new(Some(b"FTQueue"), secret.as_bytes());
        let expand = |purpose: &[u8]| {
            let mut bytes = [0; 32];
            hkdf.expand(purpose, &mut bytes).expect("HKDF yields up to 255 blocks");
            bytes
        };
        let key = p256::SecretKey::from_slice(&expand(b"authority")).map_err(|_| AuthorityError::NoKey)?;
        let key = key.to_pkcs8_der().map_err(|_| AuthorityError::NoKey)?;
        let mut certificate = timeless("FTQueue authority");
        certificate.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        certificate.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        let issuer = CertifiedIssuer::self_signed(certificate, KeyPair::try_from(key.as_bytes())?)?;
        let mut roots = RootCertStore::empty();
        roots.add(issuer.der().clone())?;
        Ok(Authority { issuer, roots: Arc::new(roots), handshake_secret: expand(b"handshake") })
    }

    /// Returns the certificate of the authority in PEM, for clients such as curl. It is not secret.
    pub fn pem(&self) -> String {
        self.issuer.pem()
    }

    /// Returns what the [handshake](crate::handshake) proves in place of the secret.
    ///
    /// A program that wrongly connects without TLS proves the secret itself. So nobody can pass its handshake on to an
    /// encrypted cluster, and read what follows.
    pub(crate) fn handshake_secret(&self) -> Vec<u8> {
        self.handshake_secret.to_vec()
    }

    /// Returns the roots that a client trusts, and the name that it asks `host` for.
    pub(super) fn expectation(&self, host: &str) -> (Arc<RootCertStore>, ServerName<'static>) {
        let name = match ServerName::try_from(host.to_owned()) {
            Ok(name @ ServerName::DnsName(_)) => name,
            _ => ServerName::try_from(ANY_SERVER).expect("it is a DNS name"),
        };
        (Arc::clone(&self.roots), name)
    }
}

impl fmt::Debug for Authority {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an authority")
    }
}

/// The key of a server that issues its own certificates. Call [`IssuedIdentity::acceptor`] for each connection.
#[derive(Debug)]
pub(crate) struct IssuedIdentity {
    authority: Arc<Authority>,
    key: KeyPair,
    signer: Arc<dyn SigningKey>,
    /// The addresses that every certificate names. A client sends no name when it connects to an IP address.
    addresses: Vec<IpAddr>,
}

impl IssuedIdentity {
    /// Draws a key. `host` is the host of a node; a front end has none.
    pub(super) fn new(authority: &Arc<Authority>, host: Option<&str>) -> Result<IssuedIdentity, AuthorityError> {
        let key = KeyPair::generate()?;
        let private = PrivatePkcs8KeyDer::from(key.serialize_der());
        // Tunnels and published ports of containers end at a loopback address.
        let mut addresses = vec![IpAddr::from(Ipv4Addr::LOCALHOST), IpAddr::from(Ipv6Addr::LOCALHOST)];
        addresses.extend(host.and_then(|host| host.parse::<IpAddr>().ok()));
        Ok(IssuedIdentity {
            authority: Arc::clone(authority),
            signer: provider().key_provider.load_private_key(private.into())?,
            key,
            addresses,
        })
    }

    /// Returns the server's side of TLS for a connection that has arrived at the address `local`.
    pub(super) fn acceptor(self: &Arc<Self>, local: IpAddr) -> Result<TlsAcceptor, rustls::Error> {
        let resolver = Arc::new(Resolver { identity: Arc::clone(self), local });
        let builder = ServerConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?;
        let mut config = builder.with_no_client_auth().with_cert_resolver(resolver);
        // The stored sessions would end with this configuration.
        config.send_tls13_tickets = 0;
        Ok(TlsAcceptor::from(Arc::new(config)))
    }

    fn issue(&self, name: Option<&str>, local: IpAddr) -> Option<CertifiedKey> {
        let mut certificate = timeless("FTQueue server");
        let addresses = self.addresses.iter().copied().chain([local.to_canonical()]);
        certificate.subject_alt_names = addresses.map(SanType::IpAddress).collect();
        if let Some(name) = name {
            certificate.subject_alt_names.push(SanType::DnsName(name.try_into().ok()?));
        }
        // By default, rcgen derives the number from the key. But browsers refuse two certificates with one number.
        let mut serial = [1; 17];
        provider().secure_random.fill(&mut serial[1..]).ok()?;
        certificate.serial_number = Some(SerialNumber::from_slice(&serial));
        certificate.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        certificate.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        certificate.use_authority_key_identifier_extension = true;
        let signed = certificate.signed_by(&self.key, &self.authority.issuer).ok()?;
        Some(CertifiedKey::new(vec![signed.into()], Arc::clone(&self.signer)))
    }
}

/// Issues the certificate for one connection.
#[derive(Debug)]
struct Resolver {
    identity: Arc<IssuedIdentity>,
    local: IpAddr,
}

impl ResolvesServerCert for Resolver {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        self.identity.issue(hello.server_name(), self.local).map(Arc::new)
    }
}

/// Returns the parameters of a certificate that is valid at any time that a clock can show (RFC 5280, 4.1.2.5).
fn timeless(name: &str) -> CertificateParams {
    let mut certificate = CertificateParams::default();
    certificate.distinguished_name.push(DnType::CommonName, name);
    certificate.not_before = date_time_ymd(1970, 1, 1);
    certificate.not_after = date_time_ymd(9999, 12, 31);
    certificate
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rustls::client::WebPkiServerVerifier;
    use rustls::client::danger::ServerCertVerifier as _;
    use rustls::pki_types::UnixTime;

    use super::*;

    const SECRET: &str = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";
    const YEAR: u64 = 365 * 24 * 60 * 60;

    /// Reports whether a client with this secret accepts a server with [`SECRET`] as `host`, so many seconds after
    /// 1970.
    fn accepts(secret: &str, host: &str, seconds: u64) -> bool {
        let authority = Arc::new(Authority::derive(SECRET).unwrap());
        let server = IssuedIdentity::new(&authority, Some("192.0.2.1")).unwrap();
        let sent_name = host.parse::<IpAddr>().is_err().then_some(host);
        let issued = server.issue(sent_name, "::ffff:192.0.2.2".parse().unwrap()).unwrap();
        let roots = Authority::derive(secret).unwrap().roots;
        let client = WebPkiServerVerifier::builder_with_provider(roots, provider()).build().unwrap();
        let now = UnixTime::since_unix_epoch(Duration::from_secs(seconds));
        client.verify_server_cert(&issued.cert[0], &[], &host.try_into().unwrap(), &[], now).is_ok()
    }

    #[test]
    fn only_the_secret_decides_whether_a_server_is_accepted() {
        for host in ["one", "ftqueue-front.default.svc", "a_b", "127.0.0.1", "::1", "192.0.2.1", "192.0.2.2"] {
            for seconds in [0, 57 * YEAR, 1_000 * YEAR] {
                assert!(accepts(SECRET, host, seconds), "{host} at {seconds}");
            }
            assert!(!accepts(&SECRET.replace('9', "8"), host, 57 * YEAR), "{host}");
        }
    }

    /// Users have stored the certificate. OpenSSL has computed this key from the same secret.
    #[test]
    fn the_authority_of_a_secret_never_changes() {
        let authority = Authority::derive(SECRET).unwrap();
        let key = authority.issuer.key().public_key_raw();
        let start = u128::from_be_bytes(key[1..17].try_into().unwrap());
        assert_eq!(format!("{start:032x}"), "c7e6c4d596325a75b66fbdb5515ef0e8");
        assert!(authority.roots.roots[0].subject.ends_with(b"FTQueue authority"));
    }

    #[test]
    fn a_secret_that_a_person_has_chosen_is_refused() {
        let sentence = "correct horse battery staple ".repeat(3);
        for secret in ["", &SECRET[1..], &"deadbeef".repeat(8), &sentence] {
            assert!(matches!(Authority::derive(secret), Err(AuthorityError::WeakSecret)), "{secret}");
        }
    }
}
