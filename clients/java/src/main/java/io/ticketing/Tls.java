package io.ticketing;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * The TLS settings of a client. All but the last can be null. A context replaces the others.
 *
 * @param serverName replaces the host of an address in the check of its certificate, unless it is empty
 */
record Tls(SSLContext context, Pem ca, Pem certificate, Pem key, String serverName) {
    private static final String KEY_STORE = "javax.net.ssl.keyStore";
    private static final char[] NO_PASSWORD = {};

    boolean isSet() {
        return context != null || ca != null || certificate != null;
    }

    /** Returns the context for connections to an address. */
    SSLContext contextFor(Address address) {
        if (context != null) {
            return context;
        }
        boolean javaChecksName = serverName.isEmpty() && address.isValidForJava();
        String name = serverName.isEmpty() ? address.host() : serverName;
        try {
            if (!isSet() && javaChecksName) {
                return SSLContext.getDefault();
            }
            X509TrustManager trust = trustManager();
            TrustManager[] managers = {javaChecksName ? trust : new NameCheck(trust, name)};
            SSLContext created = SSLContext.getInstance("TLS");
            created.init(keyManagers(), managers, null);
            return created;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException("set up TLS: " + e, e);
        }
    }

    private X509TrustManager trustManager() throws IOException, GeneralSecurityException {
        KeyStore store = null; // Java's own CAs
        if (ca != null) {
            store = emptyStore();
            for (Certificate authority : ca.certificates("the CA")) {
                store.setCertificateEntry("ca-" + store.size(), authority);
            }
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return (X509TrustManager) factory.getTrustManagers()[0];
    }

    /** Returns the client certificate of the PEM files, or else that of Java's system properties, or null. */
    private KeyManager[] keyManagers() throws IOException, GeneralSecurityException {
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        if (certificate != null) {
            Certificate[] chain = certificate.certificates("the client certificate").toArray(Certificate[]::new);
            KeyStore store = emptyStore();
            store.setKeyEntry("client", key.key(chain[0].getPublicKey()), NO_PASSWORD, chain);
            factory.init(store, NO_PASSWORD);
            return factory.getKeyManagers();
        }

        String file = System.getProperty(KEY_STORE, "");
        if (file.isEmpty()) {
            return null;
        }
        String type = System.getProperty(KEY_STORE + "Type", KeyStore.getDefaultType());
        String provider = System.getProperty(KEY_STORE + "Provider", "");
        char[] password = System.getProperty(KEY_STORE + "Password", "").toCharArray();
        KeyStore store = provider.isEmpty() ? KeyStore.getInstance(type) : KeyStore.getInstance(type, provider);
        try (InputStream in = file.equals("NONE") ? null : Files.newInputStream(Path.of(file))) {
            store.load(in, password);
        } catch (IOException e) {
            throw Credentials.unreadable(KEY_STORE, Path.of(file), e);
        }
        factory.init(store, password);
        return factory.getKeyManagers();
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("JKS"); // stays in memory; PKCS12 would spend time on encryption
        store.load(null, null);
        return store;
    }

    /** Verifies a certificate for a name that Java refuses to compare, or that is not the host of the URL. */
    private static final class NameCheck extends X509ExtendedTrustManager {
        private static final Integer DNS_NAME = 2;
        private static final Integer IP_ADDRESS = 7;

        private final X509TrustManager authorities;
        private final String host;

        NameCheck(X509TrustManager authorities, String host) {
            this.authorities = authorities;
            this.host = host;
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
            authorities.checkServerTrusted(chain, type);
            var names = Objects.requireNonNullElse(chain[0].getSubjectAlternativeNames(), List.<List<?>>of());
            if (names.stream().noneMatch(this::matches)) {
                throw new CertificateException("the certificate doesn't list the name " + host);
            }
        }

        private boolean matches(List<?> name) {
            if (name.get(0).equals(IP_ADDRESS)) {
                return host.equals(name.get(1));
            }
            String wildcard = host.replaceFirst("^[^.]+(?=\\.[^.]+\\.\\D)", "*");
            return name.get(0).equals(DNS_NAME) && name.get(1) instanceof String listed
                    && (listed.equalsIgnoreCase(host) || listed.equalsIgnoreCase(wildcard));
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            checkServerTrusted(chain, type);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            checkServerTrusted(chain, type);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
            throw new CertificateException("a client accepts no connections");
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            checkClientTrusted(chain, type);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            checkClientTrusted(chain, type);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return authorities.getAcceptedIssuers();
        }
    }
}
