package io.ticketing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The client files that a bundle's installer has put on this machine. A client never connects with a file that it has
 * only found. But such a file shows that the default URL may lead to the wrong server. The commands have the same rule.
 */
final class InstalledFiles {
    static final String DEFAULT_URL = "127.0.0.1:5227";
    static final Path SYSTEM_DIRECTORY = Path.of("/etc/ticketing-client");

    private static final String USER_DIRECTORY = ".config/ticketing";
    private static final Path USERS = Path.of("/etc/passwd");
    private static final int HOME_FIELD = 5;
    /** The limit of the files in a directory that are examined. */
    private static final int MAX_FILES = 64;
    private static final Pattern LOCAL_ADDRESS = Pattern.compile("(127\\.0\\.0\\.1|localhost)(:5225)?");
    private static final Pattern LOCAL_URL = Pattern.compile("(http://)?(127\\.0\\.0\\.1|localhost):5227/?");

    private InstalledFiles() {
    }

    /** Throws if a program that names no server may be meant for another one than the default. */
    static void checkDefaultUrl(Path systemDirectory, Map<String, String> environment) {
        List<Path> files = new ArrayList<>(filesIn(systemDirectory, List.of(systemDirectory.resolve("NAME.json"))));
        for (String home : List.of(environment.getOrDefault("HOME", ""), homeOf(environment.get("SUDO_USER")))) {
            if (home.startsWith("/")) {
                files.addAll(filesIn(Path.of(home, USER_DIRECTORY), List.of()));
            }
        }
        List<String> choices = files.stream().distinct().filter(file -> !isForDefaultUrl(file))
                .map(file -> ClientFile.VARIABLE + "=" + file).toList();
        if (!choices.isEmpty()) {
            throw new IllegalArgumentException("no server is named, and a client file for another server is installed: "
                    + "set " + String.join(" or ", choices) + " to use that server, or TICKETING_URL=http://"
                    + DEFAULT_URL + " to use the one on this machine");
        }
    }

    private static List<Path> filesIn(Path directory, List<Path> whenDenied) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(entry -> entry.toString().endsWith(".json")).sorted().limit(MAX_FILES).toList();
        } catch (AccessDeniedException e) {
            return whenDenied;
        } catch (IOException | UncheckedIOException e) {
            return List.of();
        }
    }

    /** Returns "" if the user is null or unknown. */
    private static String homeOf(String user) {
        if (user == null) {
            return "";
        }
        try (Stream<String> lines = Files.lines(USERS, StandardCharsets.ISO_8859_1)) {
            return lines.map(line -> line.split(":"))
                    .filter(fields -> fields.length > HOME_FIELD && fields[0].equals(user))
                    .map(fields -> fields[HOME_FIELD]).findFirst().orElse("");
        } catch (IOException | UncheckedIOException e) {
            return "";
        }
    }

    /** A file that can't be read may be for any server. */
    private static boolean isForDefaultUrl(Path file) {
        if (!Files.isRegularFile(file)) { // reading a pipe would block
            return false;
        }
        try {
            ClientFile content = ClientFile.read(file);
            boolean namesServer = !content.addresses().isEmpty() || !content.urls().isEmpty();
            return namesServer && !content.usesTls()
                    && content.addresses().stream().allMatch(LOCAL_ADDRESS.asMatchPredicate())
                    && content.urls().stream().allMatch(LOCAL_URL.asMatchPredicate());
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}
