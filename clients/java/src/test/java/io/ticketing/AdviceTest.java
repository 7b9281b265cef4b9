package io.ticketing;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** When a call's own limit is the problem, its error or warning says how to change that limit. */
@Timeout(120)
@Tag("timing")
class AdviceTest {
    private final String key = UUID.randomUUID().toString();
    private final Proxy proxy = new Proxy();
    private final Locks locks = Locks.builder().urls(proxy.url()).firstWarning(ofMillis(20)).build();

    AdviceTest() throws IOException {
        Server.url();
        Checks.recordLog();
    }

    @AfterEach
    void stop() {
        proxy.stop();
    }

    private void refuseBatches() {
        locks.acquireBatching.note(Answer.foreign(400));
    }

    @Test
    void waitThatIsTooShortForManyFreeKeysDoesNotBlameTheServer() {
        refuseBatches();
        proxy.always.put("acquire", (exchange, status, body) -> {
            LockSupport.parkNanos(ofMillis(100).toNanos());
            Proxy.pass(exchange, status, body);
        });
        String[] keys = IntStream.range(0, 50).mapToObj(i -> key + i).toArray(String[]::new);
        assertThatThrownBy(() -> locks.requestAll(keys).tryHold(ofMillis(100)))
                .isInstanceOf(TicketingException.class)
                .hasMessageContainingAll("the wait was too short", " of 50 keys", "use a longer wait");
    }

    @Test
    void silentServerIsBlamedAlsoForALaterKey() {
        refuseBatches();
        proxy.once.put("acquire", Proxy::pass);
        proxy.always.put("acquire", Proxy::stall);
        assertThat(Checks.fails("unknown", () -> locks.requestAll(key + 1, key + 2).tryHold(ofMillis(100))))
                .hasMessageContaining("no answer within");
    }

    @Test
    void onlyAStalledTrySaysHowToLimitIt() {
        proxy.always.put("acquire", (exchange, status, body) -> Proxy.pass(exchange, 503, "{\"code\": \"no_leader\"}"));
        LockRequest request = locks.request(key).retryTime(ofSeconds(2));
        Checks.fails("no_leader", () -> request.tryHold(ofMillis(300)));
        assertThat(Checks.logged(key)).noneMatch(line -> line.contains("short wait"));

        Checks.fails("no_leader", request::tryHold);
        assertThat(Checks.logged(key))
                .anySatisfy(line -> assertThat(line).contains("still retrying", "pass a short wait", "retryTime"));
    }
}
