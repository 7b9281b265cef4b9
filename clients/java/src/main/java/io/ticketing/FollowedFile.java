package io.ticketing;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A client file that may be replaced while the program runs. A new version applies to the URLs that it lists. The
 * others keep the last version that listed them, so a token goes only to the URLs of its own file.
 */
final class FollowedFile {
    private final Path path;
    private final Map<Address, Access> byAddress;
    private ClientFile last;

    FollowedFile(Path file) {
        path = file.toAbsolutePath();
        last = ClientFile.read(file);
        byAddress = accessOf(last);
    }

    /** Returns the URLs of the first version. */
    synchronized List<Address> addresses() {
        return List.copyOf(byAddress.keySet());
    }

    /** Reads the file again. While it is missing or invalid, the last valid version counts. */
    synchronized Access access(Address address) {
        try {
            reload();
            return byAddress.get(address);
        } catch (IllegalArgumentException e) {
            Access old = byAddress.get(address);
            String hint = "; it is from an earlier version of the file: " + e.getMessage();
            return new Access(old.tls(), old.token(), hint, old.listed());
        }
    }

    private void reload() {
        if (!Files.isRegularFile(path)) { // a pipe can be read only once
            return;
        }
        ClientFile content = ClientFile.read(path);
        if (content.equals(last)) {
            return;
        }
        Map<Address, Access> current = accessOf(content);
        String hint = "; " + path + " no longer has this URL, and its new URLs count after a restart";
        byAddress.replaceAll(
                (address, old) -> current.getOrDefault(address, new Access(old.tls(), old.token(), hint, false)));
        last = content;
    }

    private Map<Address, Access> accessOf(ClientFile content) {
        try {
            if (content.urls().isEmpty()) {
                throw new IllegalArgumentException(
                        "no \"urls\": Java needs the HTTP API; set http = true in cluster.toml, and render again");
            }
            String token = content.token().isEmpty() ? null : Credentials.checkToken(content.token());
            String hint = "; the client file " + path + " may be outdated, or for another cluster";
            Tls tls = new Tls(null, pem(content.ca()), pem(content.cert()), pem(content.key()), content.serverName());

            Map<Address, Access> all = new LinkedHashMap<>();
            for (String url : content.urls()) {
                Address address = Address.parse(url, content.usesTls());
                Access.checkSafe(address, content.usesTls(), token != null);
                all.put(address, new Access(address.tls() ? tls.contextFor(address) : null, token, hint, true));
            }
            return all;
        } catch (IllegalArgumentException e) {
            boolean namesFile = e.getMessage().contains(path.toString());
            throw namesFile ? e : Credentials.unreadable("the client's settings", path, e);
        }
    }

    private Pem pem(String text) {
        return text.isEmpty() ? null : new Pem(path, text);
    }
}
