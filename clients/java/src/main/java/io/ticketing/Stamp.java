package io.ticketing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.Objects;

/** What the file system said about a file at one moment. It shows a change without a read. */
record Stamp(BasicFileAttributes file, Deadline taken) {
    /** Within this time, a file can change twice and keep its time of modification. */
    private static final long COARSEST_MILLIS = 2000;
    /** A tool can set the time of a changed file back, so no stamp counts for longer. */
    private static final Duration TRUST_TIME = Duration.ofSeconds(1);

    /** Returns null unless the path leads to a regular file. */
    static Stamp of(Path path) {
        Deadline now = Deadline.now();
        try {
            BasicFileAttributes file = Files.readAttributes(path, BasicFileAttributes.class);
            return file.isRegularFile() ? new Stamp(file, now) : null;
        } catch (IOException e) {
            return null;
        }
    }

    /** Reports whether the file is unchanged at a later stamp, which may be null. */
    boolean vouchesFor(Stamp later) {
        boolean wasSettled = Math.abs(taken.wallMillis() - file.lastModifiedTime().toMillis()) > COARSEST_MILLIS;
        if (later == null || !wasSettled || taken.plus(TRUST_TIME).passed()) {
            return false;
        }
        return Objects.equals(file.fileKey(), later.file.fileKey()) && file.size() == later.file.size()
                && file.lastModifiedTime().equals(later.file.lastModifiedTime());
    }
}
