package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Certificates or a private key in PEM. Java 17 has no parser for the keys.
 *
 * @param text a field of that file, or null for the whole file
 */
record Pem(Path file, String text) {
    private static final int MAX_BYTES = 4 << 20;
    private static final Pattern BLOCK = Pattern.compile("(?s)-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----");
    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;
    private static final byte[] VERSION_0 = {0x02, 0x01, 0x00};

    /** Returns the PEM in a file, or null for null. */
    static Pem of(Path file) {
        return file == null ? null : new Pem(file, null);
    }

    @Override
    public String toString() {
        return file.toString();
    }

    List<Certificate> certificates(String what) {
        try {
            CertificateFactory factory = CertificateFactory.getInstance("X.509");
            List<Certificate> certificates = new ArrayList<>();
            for (MatchResult block : blocks("CERTIFICATE")) {
                certificates.add(factory.generateCertificate(new ByteArrayInputStream(decode(block))));
            }
            return certificates;
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw Credentials.unreadable(what, file, e);
        }
    }

    /** Reads the private key of a certificate, in PKCS #8 or in OpenSSL's older forms for RSA and EC. */
    PrivateKey key(PublicKey certified) {
        try {
            MatchResult block = blocks("PRIVATE KEY").get(0);
            if (block.group().contains("ENCRYPTED")) {
                throw new IOException("the key is encrypted: decrypt it with openssl pkey, or pass an SSLContext");
            }
            byte[] key = block.group(1).equals("PRIVATE KEY") ? decode(block) : toPkcs8(decode(block), certified);
            return KeyFactory.getInstance(certified.getAlgorithm()).generatePrivate(new PKCS8EncodedKeySpec(key));
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw Credentials.unreadable("the client's private key", file, e);
        }
    }

    private List<MatchResult> blocks(String label) throws IOException {
        String pem = text == null ? Text.read(file, MAX_BYTES) : text;
        List<MatchResult> blocks = BLOCK.matcher(pem).results()
                .filter(block -> block.group(1).endsWith(label))
                .toList();
        if (blocks.isEmpty()) {
            throw new IOException("the file has no " + label + " in PEM format");
        }
        int firstLines = pem.split("BEGIN " + label, -1).length - 1;
        int lastLines = pem.split("END " + label, -1).length - 1;
        if (blocks.size() < Math.max(firstLines, lastLines)) {
            Transport.LOG.log(Level.WARNING, "a damaged {0} in {1} is ignored: copy it again", label, file);
        }
        return blocks;
    }

    private static byte[] decode(MatchResult block) {
        return Base64.getMimeDecoder().decode(block.group(2).getBytes(UTF_8));
    }

    /** Wraps a bare key. Its algorithm identifier is the first element of the encoded public key. */
    private static byte[] toPkcs8(byte[] bareKey, PublicKey certified) {
        byte[] info = certified.getEncoded();
        int start = 2 + (info[1] < 0 ? info[1] & 0x7f : 0);
        byte[] algorithm = Arrays.copyOfRange(info, start, start + 2 + (info[start + 1] & 0x7f));
        return der(SEQUENCE, VERSION_0, algorithm, der(OCTET_STRING, bareKey));
    }

    /** Encodes an element of less than 64 KiB. */
    private static byte[] der(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        var out = new ByteArrayOutputStream();
        out.write(tag);
        if (length > 0xff) {
            out.write(0x82);
            out.write(length >> 8);
        } else if (length > 0x7f) {
            out.write(0x81);
        }
        out.write(length);
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }
}
