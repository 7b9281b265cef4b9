package io.ticketing;

import static io.ticketing.Checks.fails;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a release says about the end of a lock, and what the caller learns of it. */
@Timeout(120)
class ReleaseTest {
    private static final String LATE = "{\"released\": false, \"late\": true}";

    private final String key = UUID.randomUUID().toString();
    private final FakeServer server = new FakeServer();
    private final Node node = new Node(server);
    private final Locks locks = Server.patient(Locks.builder().build(List.of(node)));

    ReleaseTest() {
        Checks.recordLog();
    }

    /** Returns the headers that another attempt of a key's release would have now. */
    private Map<String, String> headers(String name) {
        Map<String, String> headers = new HashMap<>();
        node.got("release").stream().filter(release -> release.keys().contains(name))
                .forEach(release -> release.diagnosis().forEachHeader(headers::put));
        return headers;
    }

    private Map<String, String> lateHeaders(String name) {
        Server.await(() -> headers(name).containsKey("Ticketing-Idle-Ms"));
        return headers(name);
    }

    private static void awaitRefusal(Lock lock) throws InterruptedException {
        lock.extend(ofHours(1)); // renews at once
        assertThat(lock.awaitEnd(Server.TIMEOUT)).isTrue();
    }

    @Test
    void onlyAJobThatStillHadItsLockHasEndedInTime() throws Exception {
        locks.request("job").job().run(Lock::check);
        locks.request("plain").run(Lock::check);
        Lock evicted = locks.request("evicted").job().hold();
        server.evict("evicted");
        awaitRefusal(evicted);
        fails("lost", evicted::close);

        assertThat(lateHeaders("job")).containsEntry("Ticketing-In-Time", "true");
        assertThat(lateHeaders("plain")).doesNotContainKey("Ticketing-In-Time");
        assertThat(lateHeaders("evicted")).doesNotContainKey("Ticketing-In-Time");
    }

    @Test
    void lateSuccessCountsButStartsNoCooldown() throws Exception {
        node.faults.put("release", request -> request.respond(200, LATE));
        assertThat(locks.request("overdue").overdue(ofHours(1)).run(Lock::check)).isTrue();
        assertThat(fails("unconfirmed", () -> locks.request(key).cooldown(ofHours(1)).run(Lock::check)))
                .hasMessageContaining("no cooldown has started");
    }

    @Test
    void missingCooldownIsLoggedIfTheCallHasReturned() throws Exception {
        Hold hold = locks.request(key).job().hold().hold;
        hold.abandon();
        node.faults.put("release",
                request -> node.got("release").size() == 1 ? Node.lackLeader(request) : request.respond(200, LATE));
        hold.grant(key).release(Outcome.SUCCEEDED, null, ofHours(1), Deadline.now());
        Server.await(() -> Checks.logged(key).toString().contains("no cooldown has started"));
    }

    @Test
    void gracePeriodIsNamedAsTheReason() throws Exception {
        Lock lock = locks.hold(key);
        node.onRenewal(request -> request.respond(410, "{\"code\": \"not_current\", \"grace_period\": true}"));
        awaitRefusal(lock);
        assertThat(fails("lost", lock::close)).hasMessageContaining("began a grace period after a crash")
                .hasMessageNotContaining("admin").hasMessageNotContaining("lease");
    }

    @Test
    void eachRefusedKeyIsGivenUp() throws Exception {
        Lock lock = locks.requestAll("a", "b", "c").hold();
        server.evict("a");
        server.evict("b");
        lock.extend(ofHours(1));
        Server.await(() -> lock.hold.grant("b").lease.revocation().isPresent());
        fails("lost", lock::close);
        assertThat(List.of("a", "b", "c")).map(name -> headers(name).containsKey("Ticketing-Gave-Up"))
                .containsExactly(true, true, false);
    }
}
