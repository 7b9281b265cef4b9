package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import cases.UserCode;
import com.google.gson.JsonObject;
import com.sun.net.httpserver.Headers;
import io.ticketing.shedlock.TicketingLockProvider;
import java.io.IOException;
import java.net.URLDecoder;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** Renewals name the user's code, even if that isn't on the stack when the lock is acquired. */
@Timeout(120)
class SourceTest {
    private final Proxy proxy = new Proxy();
    private final Locks locks = Locks.builder().urls(proxy.url()).build();
    private final CompletableFuture<String> source = new CompletableFuture<String>().orTimeout(100, TimeUnit.SECONDS);

    SourceTest() throws IOException {
        Server.url();
        proxy.once.put("renew", (exchange, status, body) -> {
            Proxy.pass(exchange, status, body);
            source.complete(sourceIn(proxy.sent("renew").get(0), exchange.getRequestHeaders()));
        });
    }

    /** A job of ShedLock holds two keys, which are renewed in a batch. */
    private static String sourceIn(JsonObject renewal, Headers headers) {
        if (renewal.has("locks")) {
            return renewal.getAsJsonArray("locks").get(0).getAsJsonObject().get("source").getAsString();
        }
        return URLDecoder.decode(headers.getFirst("Ticketing-Source"), UTF_8);
    }

    @AfterEach
    void stop() {
        proxy.stop();
    }

    private void renewNow() {
        Hold.all().stream().filter(hold -> hold.locks == locks).forEach(hold -> hold.extend(Duration.ofMinutes(5)));
        source.join();
    }

    @Test
    void runnableNamesTheLineThatCreatedIt() {
        UserCode.job(locks.request(UUID.randomUUID().toString()), this::renewNow).run();
        assertThat(source.join()).startsWith("UserCode.java:11 from ");
    }

    @Test
    void schedulerLockNamesTheAnnotatedMethod() {
        try (var spring = new AnnotationConfigApplicationContext()) {
            spring.registerBean(LockProvider.class, () -> new TicketingLockProvider(locks));
            spring.register(UserCode.class, UserCode.Locking.class);
            spring.refresh();
            spring.getBean(UserCode.class).annotated(this::renewNow);
        }
        assertThat(source).isCompletedWithValue("UserCode.java:17");
    }

    private static String sourceOf(String... classes) {
        Throwable origin = new Throwable();
        origin.setStackTrace(Stream.of(classes).map(name -> new StackTraceElement(name, "run", name + ".kt", 7))
                .toArray(StackTraceElement[]::new));
        return new Source(origin).text();
    }

    @Test
    void sourceReachesPastAWrapperAsFarAsItFits() {
        assertThat(sourceOf("io.ticketing.Locks", "Locking", "Locking", "java.util.Optional", "Orders", "Web", "Main"))
                .isEqualTo("Locking.kt:7 from Orders.kt:7 from Web.kt:7");
        assertThat(sourceOf("Locking", "ü".repeat(40), "Main")).isEqualTo("Locking.kt:7");
    }

    @Test
    void anyFileNameFitsIntoTheHeader() {
        Throwable origin = new Throwable();
        origin.setStackTrace(new StackTraceElement[] {new StackTraceElement("App", "run", "/srv/ü +\r\n.kt", 7)});
        assertThat(new Source(origin).header()).isEqualTo("%C3%BC%20%2B%0D%0A.kt%3A7");
    }
}
