package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a skipped call says about the holder. The shared cases cover the real server. */
class BlockerTest {
    @Test
    void fakeNamesTheHolderExceptDuringACooldown() throws Exception {
        FakeLocks fake = new FakeLocks();
        List<Blocker> seen = new ArrayList<>();
        LockRequest request = fake.locks().requestAll("j", "k").onHeld(seen::add);
        Lock other = fake.holdElsewhere("k");
        assertThat(request.tryHold()).isEmpty();
        other.closeWithCooldown(Duration.ofHours(1));
        assertThat(request.tryHold()).isEmpty();

        assertThat(seen).hasSize(1);
        assertThat(seen.get(0)).isEqualTo(new Blocker("k", "another client", seen.get(0).heldFor(), 1));
        assertThat(seen.get(0).heldFor()).isPositive();
    }

    @Test
    void noteAndReservationAreShown() {
        String body = "{\"code\": \"held\", \"holder\": \"ci\", \"held_ms\": 5000, \"holder_count\": 1, "
                + "\"holder_note\": \"run\\n7\", \"reserved_ms\": 7199500}";
        Blocker blocker = Blocker.of("k", Answer.parse("acquire", 409, body, Deadline.now())).orElseThrow();
        assertThat(blocker.note()).isEqualTo("run\n7");
        assertThat(blocker.reservedFor()).hasMillis(7_199_500);
        assertThat(blocker.toString()).endsWith("for 5s; its reservation ends in 1h59m59s; its note is \"run\\n7\"");
    }

    @Test
    void textIsSafeToLog() {
        assertThat(new Blocker("k", "", Duration.ofMillis(12), 1))
                .hasToString("a client without a name has held \"k\" for 0.012s");
        assertThat(new Blocker("k", "a\r" + Character.toString(0x202e), Duration.ofMillis(961_500), 3))
                .hasToString("\"a\\r\\u202e\" has held \"k\" for 16m1s, and is one of 3 holders");
    }
}
