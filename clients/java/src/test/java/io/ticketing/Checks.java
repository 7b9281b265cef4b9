package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.function.Executable;

/** Assertions about errors and the log. */
public final class Checks {
    private static final List<String> LINES = new CopyOnWriteArrayList<>();
    /** Keeps the logger, and so its handler, from being collected. */
    private static final Logger LOGGER = Logger.getLogger("io.ticketing");

    private Checks() {
    }

    static TicketingException fails(String code, Executable call) {
        TicketingException e = assertThrows(TicketingException.class, call);
        assertThat(e.code()).as(e.getMessage()).isEqualTo(code);
        return e;
    }

    /** Starts to record the log. */
    public static synchronized void recordLog() {
        if (LOGGER.getHandlers().length > 0) {
            return;
        }
        LOGGER.addHandler(new Handler() {
            @Override
            public void publish(LogRecord entry) {
                LINES.add(entry.getLevel() + " " + new SimpleFormatter().formatMessage(entry));
            }

            @Override
            public void flush() {
            }

            @Override
            public void close() {
            }
        });
    }

    /** Returns the recorded lines that name a key. */
    public static List<String> logged(String key) {
        return LINES.stream().filter(line -> line.contains(key)).toList();
    }
}
