package io.ticketing;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The URL of a server or load balancer. The rest is the port and the path, and can be empty. */
record Address(boolean tls, String host, String rest) {
    private static final Pattern URL = Pattern.compile("(https?://)?([\\w.:\\[\\]-]+)((?:/[\\w.~%-]+)*)/?");
    private static final Pattern AUTHORITY = Pattern.compile("([\\w.-]+|\\[[\\w.:]+])(:(\\d{1,5}))?");
    private static final Pattern LOOPBACK = Pattern.compile("(?i)localhost|127(\\.\\d+){3}|\\[::1]");
    private static final int MAX_PORT = 65_535;

    static Address parse(String url, boolean tlsByDefault) {
        Matcher parts = URL.matcher(Text.trim(url));
        if (!parts.matches()) { // the text is not repeated, because it may have a password
            throw new IllegalArgumentException("invalid URL: use http(s)://HOST[:PORT][/PATH]");
        }
        Matcher authority = AUTHORITY.matcher(parts.group(2));
        if (!authority.matches() || !isUsable(parts.group(2) + parts.group(3))) {
            throw new IllegalArgumentException("invalid host or port in the URL " + parts.group());
        }
        boolean tls = parts.group(1) == null ? tlsByDefault : parts.group(1).equals("https://");
        return new Address(tls, authority.group(1), Objects.toString(authority.group(2), "") + parts.group(3));
    }

    private static boolean isUsable(String hostAndRest) {
        try {
            URI uri = new URI("http://" + hostAndRest.replace('_', 'x'));
            return uri.getHost() != null && uri.getPort() <= MAX_PORT;
        } catch (URISyntaxException e) {
            return false;
        }
    }

    boolean isLoopback() {
        return LOOPBACK.matcher(host).matches();
    }

    /** Java's check of certificates rejects underscores, which the names of containers can have. */
    boolean isValidForJava() {
        return !host.contains("_");
    }

    int port() {
        return rest.startsWith(":") ? Integer.parseInt(rest.substring(1, pathStart())) : defaultPort();
    }

    /** Returns the path before that of the API. It is empty, or starts with a slash. */
    String path() {
        return rest.substring(pathStart());
    }

    /** Returns what follows the host in the header Host. */
    String portSuffix() {
        return port() == defaultPort() ? "" : ":" + port();
    }

    private int pathStart() {
        int slash = rest.indexOf('/');
        return slash < 0 ? rest.length() : slash;
    }

    private int defaultPort() {
        return tls ? 443 : 80;
    }

    @Override
    public String toString() {
        return (tls ? "https://" : "http://") + host + rest;
    }
}
