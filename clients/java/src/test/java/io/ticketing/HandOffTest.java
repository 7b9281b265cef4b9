package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Any thread can close a lock that was handed off, but not every close means that the work has returned. */
@Timeout(120)
class HandOffTest {
    /** Loses a lock, has it closed, and reports whether the release says that the work has returned. */
    private static boolean countsAsReturned(Consumer<Lock> close) throws Exception {
        Server.url();
        Proxy proxy = new Proxy();
        CompletableFuture<Boolean> hasIdle = new CompletableFuture<>();
        proxy.once.put("release", (exchange, status, body) -> {
            Proxy.pass(exchange, status, body);
            hasIdle.complete(exchange.getRequestHeaders().containsKey("Ticketing-Idle-Ms"));
        });
        try {
            Lock lock = Locks.builder().urls(proxy.url()).build().hold(UUID.randomUUID().toString()).handOff();
            lock.hold.revoke(lock.key());
            CompletableFuture.runAsync(() -> close.accept(lock)).exceptionally(lost -> null).get();
            return hasIdle.get();
        } finally {
            proxy.stop();
        }
    }

    @Test
    void aListenerIsNotTheWorker() throws Exception {
        assertThat(countsAsReturned(Lock::close)).isTrue();
        assertThat(countsAsReturned(lock -> lock.onEnd(lock::close))).isFalse();
    }

    @Test
    void aShutdownHookIsNotTheWorker() throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String classes = locationOf(Owner.class) + System.getProperty("path.separator") + locationOf(Exiting.class);
        Process program = new ProcessBuilder(java, "-cp", classes, Exiting.class.getName()).start();
        assertThat(new String(program.getInputStream().readAllBytes(), UTF_8)).contains("is the worker: false");
    }

    private static Path locationOf(Class<?> type) {
        return Path.of(URI.create(type.getProtectionDomain().getCodeSource().getLocation().toString()));
    }

    static final class Exiting {
        private Exiting() {
        }

        public static void main(String[] arguments) {
            Owner owner = new Owner();
            owner.handOff();
            Thread hook = new Thread(() -> System.out.println("is the worker: " + owner.isCaller()));
            Runtime.getRuntime().addShutdownHook(hook);
        }
    }
}
