//! TLS, as the configuration asks for it.

use std::{io, sync::Arc};

use tokio_rustls::{
    TlsConnector,
    rustls::{
        self, AlertDescription, CertificateError, ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme,
        client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
        crypto::{CryptoProvider, ring, verify_tls12_signature, verify_tls13_signature},
        pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime, pem::PemObject},
    },
};

use crate::{
    Error, ErrorKind, TlsMode,
    config::Config,
    input::{clean_pem, read_pem},
};

/// The errors of the PEM parser are not passed on, because they can quote a line of a key.
const INVALID_PEM: &str = "invalid PEM: check the BEGIN and END lines";
const SERVER_EXPIRED: &str = "the server's certificate has expired: its operator must renew it (\"ticketing generate renew\"), or this machine's clock is wrong";
const CLIENT_EXPIRED: &str = "the server rejected the client certificate as expired: ask its operator for a new one";

/// Reads the files of the configuration as they are now.
pub(crate) fn client(config: &Config) -> Result<TlsConnector, Error> {
    let fault = |what: &str, err: &dyn std::fmt::Display| Error::new(ErrorKind::Config, format!("TLS: {what}: {err}"));
    #[expect(deprecated, reason = "a program that needs post-quantum algorithms can install another provider")]
    let provider = CryptoProvider::get_default().cloned().unwrap_or_else(|| Arc::new(ring::default_provider()));
    let builder = ClientConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .map_err(|err| fault("select versions", &err))?;
    let roots = roots(config).map_err(|err| fault("read CA certificates", &err))?;
    let builder = if config.tls == TlsMode::InsecureSkipVerify {
        builder.dangerous().with_custom_certificate_verifier(Arc::new(AnyCertificate(provider)))
    } else {
        builder.with_root_certificates(roots)
    };
    let content = &config.content;
    let (certificate, key) = match &config.certificate {
        Some((certificate, key)) => (read_pem(certificate), read_pem(key)),
        None if !content.cert.is_empty() => (Ok(clean_pem(&content.cert)), Ok(clean_pem(&content.key))),
        None => return Ok(TlsConnector::from(Arc::new(builder.with_no_client_auth()))),
    };
    let chain = certificate.and_then(|pem| certificates(&pem)).map_err(|err| fault("read client certificate", &err))?;
    let key = key.and_then(|pem| private_key(&pem)).map_err(|err| fault("read client key", &err))?;
    let client = builder.with_client_auth_cert(chain, key).map_err(|err| fault("load client certificate", &err))?;
    Ok(TlsConnector::from(Arc::new(client)))
}

fn roots(config: &Config) -> io::Result<RootCertStore> {
    let mut roots = RootCertStore::empty();
    let pem = match &config.tls {
        TlsMode::Ca(path) => read_pem(path)?,
        TlsMode::SystemRoots if !config.content.ca.is_empty() => clean_pem(&config.content.ca),
        TlsMode::SystemRoots => {
            roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
            return Ok(roots);
        }
        TlsMode::Off | TlsMode::InsecureSkipVerify => return Ok(roots),
    };
    for ca in certificates(&pem)? {
        roots.add(ca).map_err(io::Error::other)?;
    }
    if roots.is_empty() {
        return Err(io::Error::other("no PEM certificate found"));
    }
    Ok(roots)
}

/// Says what doesn't fit, if the same settings will fail again on this server.
pub(crate) fn explain_mismatch(err: &io::Error) -> Option<&'static str> {
    use AlertDescription::{
        BadCertificate, CertificateExpired, CertificateRequired, CertificateRevoked, CertificateUnknown, UnknownCA,
        UnsupportedCertificate,
    };
    match err.get_ref()?.downcast_ref()? {
        rustls::Error::InvalidCertificate(CertificateError::Expired | CertificateError::ExpiredContext { .. }) => {
            Some(SERVER_EXPIRED)
        }
        rustls::Error::AlertReceived(CertificateExpired) => Some(CLIENT_EXPIRED),
        rustls::Error::InvalidCertificate(_) => Some("the server's certificate is not trusted"),
        rustls::Error::InvalidMessage(rustls::InvalidMessage::InvalidContentType) => {
            Some("the server does not use TLS, but the client does")
        }
        rustls::Error::AlertReceived(CertificateRequired) => Some("the server requires a client certificate"),
        rustls::Error::AlertReceived(AlertDescription::HandshakeFailure | AlertDescription::ProtocolVersion) => {
            Some("the server requires a client certificate, or other TLS versions or ciphers")
        }
        rustls::Error::AlertReceived(
            BadCertificate | CertificateRevoked | CertificateUnknown | UnknownCA | UnsupportedCertificate,
        ) => Some("the server rejects the client certificate"),
        _ => None,
    }
}

pub(crate) fn certificates(pem: &str) -> io::Result<Vec<CertificateDer<'static>>> {
    let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem.as_bytes()).collect();
    let all = all.map_err(|_| io::Error::other(INVALID_PEM))?;
    // The parser silently skips a certificate whose first line is damaged.
    let last_lines = pem.lines().filter(|line| !line.starts_with('#') && line.contains("END CERTIFICATE"));
    if all.len() < last_lines.count() {
        tracing::warn!("ignoring a damaged certificate in PEM: copy it again");
    }
    Ok(all)
}

fn private_key(pem: &str) -> io::Result<PrivateKeyDer<'static>> {
    PrivateKeyDer::from_pem_slice(pem.as_bytes()).map_err(|_| io::Error::other("no valid private key in PEM found"))
}

/// Accepts every certificate.
#[derive(Debug)]
struct AnyCertificate(Arc<CryptoProvider>);

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, cert, dss, &self.0.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, cert, dss, &self.0.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}
