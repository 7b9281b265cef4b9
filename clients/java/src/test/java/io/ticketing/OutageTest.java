package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;

import io.ticketing.Outage.Plan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The connections to a URL without a leader, in fake time. */
class OutageTest {
    private long nanos;
    private final Outage outage = new Outage(() -> nanos);

    /** Returns the plans of ten refused requests a second. */
    private List<Plan> retry(int seconds, int urls) {
        List<Plan> plans = new ArrayList<>();
        for (int i = 0; i < 10 * seconds; i++) {
            plans.add(outage.plan(urls));
            outage.note(true);
            nanos += Duration.ofMillis(100).toNanos();
        }
        return plans;
    }

    @ParameterizedTest
    @CsvSource({"1,12", "3,4"})
    void urlsShareTwoDialsASecondAfterTheFirstTwoSeconds(int urls, int dials) {
        assertThat(retry(2, urls)).containsOnly(Plan.USUAL);
        assertThat(retry(6, urls)).doesNotContain(Plan.USUAL).filteredOn(Plan.DIAL::equals).hasSize(dials);
    }

    @Test
    void anyOtherAnswerEndsTheOutage() {
        retry(3, 1);
        outage.note(false);
        assertThat(retry(2, 1)).containsOnly(Plan.USUAL);
    }
}
