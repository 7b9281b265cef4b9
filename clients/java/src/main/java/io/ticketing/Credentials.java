package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Reads client tokens and certificates. No error repeats a part of a token. */
final class Credentials {
    private static final int MAX_TOKEN_BYTES = 4 << 10;
    private static final int MAX_PEM_BYTES = 4 << 20;

    private Credentials() {
    }

    static String checkToken(String token) {
        if (!token.strip().matches("[ -~]+")) {
            throw new IllegalArgumentException("invalid client token: it must be one line of printable ASCII");
        }
        return token.strip();
    }

    static String readToken(Path file) {
        try {
            return checkToken(readText(file, MAX_TOKEN_BYTES));
        } catch (IOException e) {
            throw new IllegalArgumentException("read the client token from " + file + ": " + e, e);
        }
    }

    /** Returns a context that trusts only the certificates in a PEM file. */
    static SSLContext trustOnly(Path file) {
        try {
            byte[] pem = readText(file, MAX_PEM_BYTES).strip().replaceAll("\\s*\\R\\s*", "\n").getBytes(UTF_8);
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (var ca : CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(pem))) {
                store.setCertificateEntry("ca-" + store.size(), ca);
            }
            if (store.size() == 0) {
                throw new CertificateException("the file has no certificate");
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException("read the CA from " + file + ": " + e, e);
        }
    }

    /** Decodes UTF-16 that starts with a byte order mark or with ASCII, or else UTF-8. */
    private static String readText(Path file, int limit) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] data = in.readNBytes(limit + 1);
            if (data.length > limit) {
                throw new IOException("file too large: the limit is " + limit + " bytes");
            }
            Charset charset = UTF_8;
            if (data.length > 1 && (data[0] == (byte) 0xff || data[1] == 0)) {
                charset = UTF_16LE;
            } else if (data.length > 1 && (data[0] == (byte) 0xfe || data[0] == 0)) {
                charset = UTF_16BE;
            }
            return new String(data, charset).replaceAll("[\\x{feff}\\x{200b}\\x{a0}]", " ");
        }
    }
}
