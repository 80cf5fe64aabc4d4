//! Keeps a certificate from files up to date, and reports when it expires.
//!
//! A thread reads the files again every second. This works however a tool replaces them: in place, by renaming, or
//! through a link, as Kubernetes does.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, Error, RootCertStore, ServerConfig};
use tokio_rustls::TlsAcceptor;

use super::{OTHER_KINDS, TlsFiles, certificates, date, explain, provider, server_name};
use crate::system;

/// The interval at which the files are read.
const READ_INTERVAL: Duration = Duration::from_secs(1);
/// The interval at which a warning is repeated.
const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// A server warns this many days before a certificate expires.
const WARNING_DAYS: u32 = 14;

/// The certificate with which a server accepts connections.
///
/// Call [`FileIdentity::watch`] once, and [`FileIdentity::acceptor`] for each connection. Open connections are not
/// affected by a renewal.
pub(crate) struct FileIdentity {
    files: TlsFiles,
    /// The host of a node. A front end has none: only programs of its users check its certificate, with authorities of
    /// their own.
    host: Option<ServerName<'static>>,
    current: Mutex<Arc<Certificate>>,
}

/// A certificate whose key fits.
struct Certificate {
    /// The certificate, followed by intermediate ones.
    chain: Vec<CertificateDer<'static>>,
    acceptor: TlsAcceptor,
}

impl FileIdentity {
    /// Reads the certificate, and starts the thread that renews it.
    ///
    /// # Errors
    /// A file has no certificate or no key, or the two do not fit. The error names the file.
    pub(crate) fn watch(files: &TlsFiles, host: Option<&str>) -> Result<Arc<FileIdentity>, String> {
        let identity = FileIdentity::read(files, host)?;
        let watched = Arc::clone(&identity);
        system::spawn("certificates", move || {
            let mut logged: BTreeMap<String, Instant> = BTreeMap::new();
            loop {
                let warnings = watched.refresh();
                logged.retain(|warning, at| warnings.contains(warning) && at.elapsed() < DAY);
                for warning in warnings {
                    logged.entry(warning).or_insert_with_key(|warning| {
                        tracing::warn!("{warning}");
                        Instant::now()
                    });
                }
                thread::sleep(READ_INTERVAL);
            }
        })?;
        Ok(identity)
    }

    /// Reads the certificate of a node once, and checks it as its peers will.
    ///
    /// # Errors
    /// As [`FileIdentity::watch`]. Or the certificate is not valid now, is for another host, or is from an unknown
    /// authority.
    pub(crate) fn accepted(files: &TlsFiles, host: &str) -> Result<Arc<FileIdentity>, String> {
        let identity = FileIdentity::read(files, Some(host))?;
        for checked in identity.checks(&identity.current()) {
            checked.map_err(|error| format!("{}: {}", files.certificate.display(), explain(&error)))?;
        }
        Ok(identity)
    }

    fn read(files: &TlsFiles, host: Option<&str>) -> Result<Arc<FileIdentity>, String> {
        Ok(Arc::new(FileIdentity {
            files: files.clone(),
            host: host.map(server_name).transpose()?,
            current: Mutex::new(Arc::new(Certificate::read(files)?)),
        }))
    }

    /// Returns the server's side of TLS for a new connection.
    pub(crate) fn acceptor(&self) -> TlsAcceptor {
        self.current().acceptor.clone()
    }

    /// Checks that the certificate in use passes the checks of clients.
    ///
    /// # Errors
    /// It or an intermediate one is not valid now, or its host or its authority is wrong. The error says what helps.
    pub(crate) fn check_valid(&self) -> Result<(), String> {
        let current = self.current();
        let [dates, trusted] = self.checks(&current);
        let is_intermediate = dates.is_err() && check_dates(&current.chain[0], UnixTime::now()).is_ok();
        let which = if is_intermediate { ". This is about an intermediate certificate of its chain" } else { "" };
        dates
            .and(trusted)
            .map_err(|error| format!("others refuse new connections to this server: {}{which}", explain(&error)))
    }

    /// Returns a warning if only an expired authority vouches for the certificate. rustls ignores the dates of an
    /// authority.
    pub(crate) fn expired_authority(&self) -> Option<String> {
        let current = self.current();
        let now = UnixTime::now();
        let authorities = certificates(&self.files.authority).ok()?.into_iter();
        let (valid, expired): (Vec<_>, Vec<_>) = authorities.partition(|authority| check_dates(authority, now).is_ok());
        let vouch = |authorities| {
            let mut roots = RootCertStore::empty();
            roots.add_parsable_certificates(authorities);
            verify(&current.chain[0], &current.chain[1..], &roots, now).is_ok()
        };
        (!expired.is_empty() && vouch(expired) && !vouch(valid)).then(|| {
            format!(
                "the authority in {} has expired or is not valid yet. ftq accepts it, but other clients, \
                 such as curl, refuse this server",
                self.files.authority.display()
            )
        })
    }

    /// Checks the dates of a chain. An outdated certificate does no harm if the authority is reached without it.
    fn check_chain_dates(&self, chain: &[CertificateDer<'_>]) -> Result<(), Error> {
        let now = UnixTime::now();
        let is_trusted =
            || self.files.authority().is_ok_and(|roots| verify(&chain[0], &chain[1..], &roots, now).is_ok());
        let dates = chain.iter().try_for_each(|certificate| check_dates(certificate, now));
        dates.or_else(|error| if is_trusted() { Ok(()) } else { Err(error) })
    }

    fn current(&self) -> Arc<Certificate> {
        Arc::clone(&self.current.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Reads all files again. Returns the warnings that apply now.
    fn refresh(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if let Err(why) = self.files.read_authority() {
            warnings.push(match self.files.authority() {
                Ok(_) => format!("this server keeps its previous authority: {why}"),
                Err(_) => format!("this server cannot connect to nodes without an authority: {why}"),
            });
        }
        if let Err(why) = self.renew() {
            warnings.push(format!("this server keeps its previous certificate: {why}"));
        }
        warnings.extend(self.check_valid().err());
        warnings.extend(self.expired_authority());
        let authorities = certificates(&self.files.authority).unwrap_or_default();
        for (file, certificates) in
            [(&self.files.certificate, &self.current().chain), (&self.files.authority, &authorities)]
        {
            if let Some(end) = certificates.iter().filter_map(near_expiry).min() {
                warnings.push(format!(
                    "a certificate from {} expires on {}. Replace it before then; no restart is needed",
                    file.display(),
                    date(end)
                ));
            }
        }
        warnings
    }

    /// Takes the certificate of the files, unless it fails a check that the one in use passes.
    fn renew(&self) -> Result<(), String> {
        let old = self.current();
        let new = Certificate::read(&self.files)?;
        if new.chain == old.chain {
            return Ok(());
        }
        let file = self.files.certificate.display();
        for results in self.checks(&old).into_iter().zip(self.checks(&new)) {
            if let (Ok(()), Err(error)) = results {
                return Err(format!("{file} cannot be used: {}", explain(&error)));
            }
        }
        *self.current.lock().unwrap_or_else(PoisonError::into_inner) = Arc::new(new);
        tracing::info!("this server now uses the new certificate in {file}");
        Ok(())
    }

    /// Returns the results of the checks that clients make: for the dates, and for the authority and the host.
    fn checks(&self, certificate: &Certificate) -> [Result<(), Error>; 2] {
        let (own, intermediates, now) = (&certificate.chain[0], &certificate.chain[1..], UnixTime::now());
        let trusted = match (&self.host, self.files.authority()) {
            (Some(host), Ok(roots)) => verify(own, intermediates, &roots, now)
                .and_then(|()| verify_server_name(&ParsedCertificate::try_from(own)?, host)),
            _ => Ok(()),
        };
        [self.check_chain_dates(&certificate.chain), trusted]
    }
}

impl Certificate {
    fn read(files: &TlsFiles) -> Result<Certificate, String> {
        let chain_file = files.certificate.display();
        let key_file = files.key.display();
        let chain = certificates(&files.certificate)?;
        let key = PrivateKeyDer::from_pem_slice(system::read_short(&files.key)?.as_bytes());
        let key = key.map_err(|_| format!("{key_file}: it has no complete, unencrypted private key in PEM"))?;
        let config = ServerConfig::builder_with_provider(provider()).with_safe_default_protocol_versions();
        let config = config.map_err(|error| error.to_string())?.with_no_client_auth();
        let config = config.with_single_cert(chain.clone(), key).map_err(|error| match error {
            Error::InconsistentKeys(_) => format!("{key_file} is not the key of {chain_file}. Replace both files"),
            // rustls has no error of its own for a key that it cannot read.
            Error::General(_) => {
                format!("{key_file} is damaged, or this ftq cannot use its kind of key. {OTHER_KINDS}")
            }
            error => format!("{chain_file} with {key_file}: {error}"),
        })?;
        let acceptor = TlsAcceptor::from(Arc::new(config));
        Ok(Certificate { chain, acceptor })
    }
}

fn verify(
    certificate: &CertificateDer<'_>,
    intermediates: &[CertificateDer<'_>],
    roots: &RootCertStore,
    at: UnixTime,
) -> Result<(), Error> {
    let (parsed, algorithms) =
        (ParsedCertificate::try_from(certificate)?, provider().signature_verification_algorithms);
    verify_server_cert_signed_by_trust_anchor(&parsed, roots, intermediates, at, algorithms.all)
}

/// Checks only the dates of a certificate.
///
/// rustls has no function that returns them. But it checks them first (`check_issuer_independent_properties` of
/// webpki), and its error has the date.
fn check_dates(certificate: &CertificateDer<'_>, at: UnixTime) -> Result<(), Error> {
    match verify(certificate, &[], &RootCertStore::empty(), at) {
        outdated @ Err(Error::InvalidCertificate(
            CertificateError::ExpiredContext { .. } | CertificateError::NotValidYetContext { .. },
        )) => outdated,
        _ => Ok(()),
    }
}

/// Returns when a certificate expires, if that is within the next [`WARNING_DAYS`] days.
fn near_expiry(certificate: &CertificateDer<'_>) -> Option<UnixTime> {
    let now = UnixTime::now();
    let later = UnixTime::since_unix_epoch(Duration::from_secs(now.as_secs()) + DAY * WARNING_DAYS);
    match check_dates(certificate, later) {
        Err(Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. })) if not_after >= now => {
            Some(not_after)
        }
        _ => None,
    }
}
