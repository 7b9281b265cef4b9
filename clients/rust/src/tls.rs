//! TLS, as the configuration asks for it.

use std::{io, path::Path, sync::Arc};

use tokio_rustls::{
    TlsConnector,
    rustls::{
        self, AlertDescription, ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme,
        client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
        crypto::{CryptoProvider, ring, verify_tls12_signature, verify_tls13_signature},
        pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime, pem::PemObject},
    },
};

use crate::{Error, ErrorKind, TlsMode, config::Config, input::read_pem};

/// Reads the files of the configuration as they are now.
pub(crate) fn client(config: &Config) -> Result<TlsConnector, Error> {
    let fault = |what: &str, err: &dyn std::fmt::Display| Error::new(ErrorKind::Config, format!("TLS: {what}: {err}"));
    #[expect(deprecated, reason = "a program that needs post-quantum algorithms can install another provider")]
    let provider = CryptoProvider::get_default().cloned().unwrap_or_else(|| Arc::new(ring::default_provider()));
    let builder = ClientConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .map_err(|err| fault("select versions", &err))?;
    let mut roots = RootCertStore::empty();
    match &config.tls {
        TlsMode::SystemRoots => {
            roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        }
        TlsMode::Ca(path) => {
            for ca in certificates(path).map_err(|err| fault("read CA certificates", &err))? {
                roots.add(ca).map_err(|err| fault("read CA certificates", &err))?;
            }
            if roots.is_empty() {
                return Err(fault("read CA certificates", &"no PEM certificate found"));
            }
        }
        TlsMode::Off | TlsMode::InsecureSkipVerify => {}
    }
    let builder = if config.tls == TlsMode::InsecureSkipVerify {
        builder.dangerous().with_custom_certificate_verifier(Arc::new(AnyCertificate(provider)))
    } else {
        builder.with_root_certificates(roots)
    };
    let client = match &config.certificate {
        None => builder.with_no_client_auth(),
        Some((certificate, key)) => {
            let chain = certificates(certificate).map_err(|err| fault("read client certificate", &err))?;
            let key = read_pem(key).map_err(|err| fault("read client key", &err))?;
            let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).map_err(|err| fault("read client key", &err))?;
            builder.with_client_auth_cert(chain, key).map_err(|err| fault("load client certificate", &err))?
        }
    };
    Ok(TlsConnector::from(Arc::new(client)))
}

/// Says what doesn't fit, if the same settings will fail again on this server.
pub(crate) fn explain_mismatch(err: &io::Error) -> Option<&'static str> {
    use AlertDescription::{
        BadCertificate, CertificateExpired, CertificateRequired, CertificateRevoked, CertificateUnknown, UnknownCA,
        UnsupportedCertificate,
    };
    match err.get_ref()?.downcast_ref()? {
        rustls::Error::InvalidCertificate(_) => Some("the server's certificate is not trusted"),
        rustls::Error::InvalidMessage(rustls::InvalidMessage::InvalidContentType) => {
            Some("the server does not use TLS, but the client does")
        }
        rustls::Error::AlertReceived(CertificateRequired) => Some("the server requires a client certificate"),
        rustls::Error::AlertReceived(AlertDescription::HandshakeFailure | AlertDescription::ProtocolVersion) => {
            Some("the server requires a client certificate, or other TLS versions or ciphers")
        }
        rustls::Error::AlertReceived(
            BadCertificate
            | CertificateExpired
            | CertificateRevoked
            | CertificateUnknown
            | UnknownCA
            | UnsupportedCertificate,
        ) => Some("the server rejects the client certificate"),
        _ => None,
    }
}

fn certificates(path: &Path) -> io::Result<Vec<CertificateDer<'static>>> {
    CertificateDer::pem_slice_iter(read_pem(path)?.as_bytes()).collect::<Result<_, _>>().map_err(io::Error::other)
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
