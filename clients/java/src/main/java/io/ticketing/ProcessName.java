package io.ticketing;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.regex.Pattern;

/** The default client name, such as {@code web-3 report.jar[4121]}. */
final class ProcessName {
    private static final Pattern SERVICE = Pattern.compile("(?!unknown_service)[A-Za-z0-9][A-Za-z0-9._:/@ -]{0,63}");

    private ProcessName() {
    }

    /** Returns the name for the values of HOSTNAME and OTEL_SERVICE_NAME. */
    static String of(Optional<String> host, Optional<String> service) {
        String program = service.filter(SERVICE.asMatchPredicate()).orElseGet(ProcessName::command);
        String name = host.orElseGet(ProcessName::hostName) + " " + program.replace(' ', '-');
        String pid = "[" + ProcessHandle.current().pid() + "]";
        return Keys.truncate(name, Keys.MAX_BYTES - pid.length()) + pid;
    }

    private static String command() {
        String path = System.getProperty("sun.java.command", "java").split(" ", 2)[0];
        return path.replaceAll(".*[/\\\\]", "");
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "unknown-host";
        }
    }
}
