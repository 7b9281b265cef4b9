package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The connections to URLs without a leader, in fake time. */
class RedialsTest {
    private long nanos;
    private List<Pool> pools;
    private final Redials redials = new Redials(() -> pools.size(), () -> nanos);

    private void connect(int urls) {
        pools = Stream.generate(() -> new Pool(Pool.IDLE_TIME)).limit(urls).toList();
    }

    /** Lets each URL refuse ten requests a second, and returns the pools whose connections were replaced. */
    private List<Pool> retry(int seconds) {
        List<Pool> replaced = new ArrayList<>();
        for (int i = 0; i < 10 * seconds; i++) {
            pools.stream().filter(redials::takeTurn).forEach(replaced::add);
            pools.forEach(pool -> redials.note(pool, true));
            nanos += Duration.ofMillis(100).toNanos();
        }
        return replaced;
    }

    @Test
    void oneUrlGetsTwoDialsASecondAfterTheFirstTwoSeconds() {
        connect(1);
        assertThat(retry(2)).hasSize(20);
        assertThat(retry(6)).hasSize(12);
        redials.note(pools.get(0), false);
        assertThat(retry(2)).as("after any other answer").hasSize(20);
    }

    @Test
    void severalUrlsTakeTurnsAtOneDialInTwoSeconds() {
        connect(3);
        assertThat(retry(2)).isEmpty();
        assertThat(retry(6)).containsExactlyElementsOf(pools);
    }
}
