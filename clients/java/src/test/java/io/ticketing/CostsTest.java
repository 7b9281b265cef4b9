package io.ticketing;

import static io.ticketing.Checks.fails;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadPoolExecutor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a hold costs, and what a call that gives up leaves behind. */
@Timeout(120)
class CostsTest {
    private final String key = UUID.randomUUID().toString();

    @Test
    @Tag("timing")
    void shortHoldMakesTwoRequestsInTheThreadOfItsCaller() throws Exception {
        Access access = new Access(null, System.getenv("TICKETING_TOKEN"), "", true);
        Endpoint real = new HttpEndpoint(Address.parse(Server.url(), false), () -> access, () -> false);
        List<String> sent = new CopyOnWriteArrayList<>();
        Endpoint counted = (operation, json, trace, required) -> {
            sent.add(operation);
            return real.exchange(operation, json, trace, required);
        };
        Locks locks = Server.patient(Locks.builder().build(List.of(counted)));
        var threads = (ThreadPoolExecutor) Transport.THREADS;

        int holds = 100;
        long tasksBefore = threads.getTaskCount();
        for (int i = 0; i < holds; i++) {
            sent.clear();
            locks.request(key).run(Lock::check);
            assertThat(sent).containsExactly("acquire", "release");
        }
        // Earlier tests can have left some work in the background.
        assertThat(threads.getTaskCount() - tasksBefore).isLessThan(holds / 2);
    }

    @Test
    @Tag("timing")
    void callersThatGiveUpShareAFewCancels() throws Exception {
        int callers = 200;
        var thaw = new CountDownLatch(1);
        Set<String> requested = ConcurrentHashMap.newKeySet();
        Set<String> begun = ConcurrentHashMap.newKeySet();
        Set<String> cancelled = ConcurrentHashMap.newKeySet();
        Endpoint frozen = (operation, json, trace, required) -> Exchange.inThread(() -> {
            if (operation.equals(Endpoint.READY)) {
                thaw.await();
                return Answer.parse(operation, 200, "{\"ready\": true}", Deadline.now());
            }
            String name = JsonParser.parseString(json).getAsJsonObject().get("key").getAsString();
            if (operation.equals("cancel")) {
                begun.add(name);
            } else {
                requested.add(name);
            }
            thaw.await();
            cancelled.add(name);
            return Answer.parse(operation, 200, "{\"released\": false}", Deadline.now());
        });
        Locks locks = Locks.builder().build(List.of(frozen));

        List<Callable<TicketingException>> calls = new ArrayList<>();
        for (int i = 0; i < callers; i++) {
            LockRequest request = locks.request(key + i);
            calls.add(() -> fails("unknown", () -> request.tryHold(ofMillis(500))));
        }
        ExecutorService threads = Executors.newFixedThreadPool(callers);
        for (Future<TicketingException> result : threads.invokeAll(calls)) {
            assertThat(result.get()).hasMessageContaining("no answer within");
        }
        threads.shutdown();
        assertThat(begun).hasSizeLessThanOrEqualTo(Cancels.MAX_RUNNING);

        thaw.countDown();
        assertThat(requested).hasSizeGreaterThan(Cancels.MAX_RUNNING); // the others have met the outage
        Server.await(() -> cancelled.containsAll(requested));
    }
}
