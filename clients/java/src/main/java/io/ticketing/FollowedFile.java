package io.ticketing;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A client file that may be replaced while the program runs (docs/internals/CLIENT.md, "A replaced file"). It decides
 * which version counts, and which of its URLs. A token goes only to the URLs of its own version.
 */
final class FollowedFile {
    final Path path;

    /** Also has the URLs that were dropped, for requests that are under way. */
    private final Map<Address, Access> byAddress = new HashMap<>();
    private final Map<Address, Endpoint> endpointOf = new HashMap<>();
    private final Redials redials = new Redials(this::urlCount, System::nanoTime);
    /** The last valid version. */
    private Version newest;
    /** The version whose credentials count. */
    private Version inUse;
    /** The URLs of that version that the client may use. */
    private List<Address> listed;
    private volatile List<Endpoint> endpoints = List.of();
    /** What the file looked like before the last read, or null if that failed. */
    private volatile Stamp stamp;
    /** Why the last read failed, or "". */
    private String readProblem = "";

    /** One valid version of the file. */
    record Version(ClientFile content, Map<Address, Access> urls) {
    }

    FollowedFile(Path file) {
        path = file.toAbsolutePath();
        ClientFile content = ClientFile.read(file);
        newest = new Version(content, accessOf(content));
        use(newest, List.copyOf(newest.urls().keySet()));
    }

    /** Returns an endpoint for each URL that the client may use. It never waits for a read of the file. */
    List<Endpoint> endpoints() {
        return endpoints;
    }

    /** While the file is missing or invalid, the last valid version counts. */
    private synchronized Access access(Address address) {
        String problem = problem();
        Access access = byAddress.get(address);
        if (problem.isEmpty()) {
            return access;
        }
        String hint = "; it is from an earlier version of the file: " + problem;
        return new Access(access.tls(), access.token(), hint, access.listed());
    }

    /** Returns why the current version doesn't count, or "". */
    private String problem() {
        if (!readProblem.isEmpty()) {
            return readProblem;
        }
        return newest == inUse ? "" : "the new URLs in " + path + " have not shown the cluster in use";
    }

    /** Reads the file again if it may have changed. Each request begins with this. */
    void refresh() {
        Stamp known = stamp;
        Stamp found = Stamp.of(path);
        if (known == null || !known.vouchesFor(found)) {
            reload(found);
        }
    }

    /** The stamp is older than the read, so a change between them causes another read. */
    private synchronized void reload(Stamp found) {
        try {
            // A pipe can be read only once.
            ClientFile content = found == null ? newest.content() : ClientFile.read(path);
            if (!content.equals(newest.content())) {
                newest = new Version(content, accessOf(content));
            }
        } catch (IllegalArgumentException e) {
            readProblem = e.getMessage();
            stamp = null;
            return;
        }
        readProblem = "";
        if (newest != inUse && continues(newest)) {
            use(newest, listed);
        }
        stamp = found;
    }

    /** Reports whether a version is for the servers in use, so that its credentials need no check. */
    private boolean continues(Version version) {
        boolean hasNew = !listed.containsAll(version.urls().keySet());
        boolean hasListed = listed.stream().anyMatch(version.urls()::containsKey);
        return !hasNew || hasListed && version.content().ca().equals(inUse.content().ca());
    }

    /** Lets the credentials of a version count, and drops the URLs that it doesn't have. */
    private void use(Version version, List<Address> checked) {
        String hint = "; " + path + " no longer has this URL";
        byAddress.replaceAll((address, old) -> new Access(old.tls(), old.token(), hint, false));
        inUse = version;
        listed = checked.stream().filter(version.urls()::containsKey).distinct().toList();
        for (Address address : listed) {
            byAddress.put(address, version.urls().get(address));
            endpointOf.computeIfAbsent(address, key -> new HttpEndpoint(key, () -> access(key), false, redials));
        }
        endpoints = listed.stream().map(endpointOf::get).toList();
    }

    private int urlCount() {
        return endpoints.size();
    }

    /** Returns the last valid version. */
    synchronized Version newest() {
        return newest;
    }

    /** Returns the URLs of a version that need a check. */
    synchronized List<Address> unchecked(Version version) {
        return version.urls().keySet().stream().filter(url -> version != inUse || !listed.contains(url)).toList();
    }

    /** Reports whether all URLs of the last valid version are in use. */
    synchronized boolean isSettled() {
        return newest == inUse && listed.size() == newest.urls().size();
    }

    synchronized boolean uses(Version version) {
        return version == inUse;
    }

    synchronized boolean isListed(Address address) {
        return listed.contains(address);
    }

    /** Takes note that a URL has passed its check with the credentials of a version, unless the file has changed. */
    synchronized void admit(Version version, Address address) {
        if (version == newest) {
            List<Address> checked = new ArrayList<>(listed);
            checked.add(address);
            use(version, checked);
        }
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
