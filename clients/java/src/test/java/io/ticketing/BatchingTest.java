package io.ticketing;

import static io.ticketing.Endpoint.RENEW_BATCH;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the answer to a batch means, and when a client gives up on batches. */
class BatchingTest {
    private static final Answer SILENCE = Exchanges.silence(Attempts.FIRST_SILENCE);
    private static final Answer CONFIRMED = Answer.parse("renew", 200, "{\"valid_ms\": 1}", Deadline.now());

    private final Batching batching = new Batching();
    private Deadline time = Deadline.after(ofMillis(-100));

    private Deadline tick() {
        time = time.plus(ofMillis(1));
        return time;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            200 | {"results": [{"code": "no_leader"}, {"valid_ms": 1}]}       | ok
            200 | {"results": [{"code": "busy"}, {"code": "not_current"}]}    | not_current
            200 | {"results": [{"code": "ok"}, {}, 7]}                        | unknown
            200 | {"valid_ms": 1}                                             | batch_refused
            200 | {"results": []}                                             | batch_refused
            400 | {"code": "invalid"}                                         | batch_refused
            404 | <html>                                                      | batch_refused
            401 | {"code": "unauthorized"}                                    | unauthorized
            429 | <html>                                                      | unknown
            503 | {"code": "no_leader"}                                       | no_leader
            """)
    void batchHasTheCodeOfItsBestResult(int status, String body, String code) {
        assertThat(Answer.parse(RENEW_BATCH, status, body, time).code()).isEqualTo(code);
    }

    @Test
    void fuzzedResultsConfirmNothingWithoutALease() {
        String valid = "{\"results\": [{\"valid_ms\": 1, \"stop\": true}, {\"code\": \"not_current\"}]}";
        String alphabet = "{}[]\":,-1e.n";
        Random random = new Random(1);
        for (int round = 0; round < 2000; round++) {
            int at = random.nextInt(valid.length());
            String noise = String.valueOf(alphabet.charAt(random.nextInt(alphabet.length())));
            String damaged = new StringBuilder(valid).replace(at, at + random.nextInt(8), noise).toString();
            Answer answer = Answer.parse(RENEW_BATCH, 200, damaged, time);
            if (answer.hasResults()) {
                assertThat(answer.results()).allMatch(each -> !each.is(Answer.OK) || !each.leaseEnd().isBefore(time));
            } else {
                assertThat(answer.code()).as(damaged).isEqualTo(Answer.BATCH_REFUSED);
            }
        }
    }

    @Test
    void refusalCountsForAMinute() {
        batching.noteBatch(Answer.batchRefused(), tick(), true);
        assertThat(batching.nextSize()).isOne();
        batching.noteBatch(Answer.batchRefused(), Deadline.after(Batching.RETRY_TIME.negated()), true);
        assertThat(batching.nextSize()).isEqualTo(Batching.MAX_LOCKS);
    }

    @Test
    void unansweredBatchesAreRefusedOnlyIfASingleRenewalWorksBetweenThem() {
        batching.noteBatch(SILENCE, tick(), true);
        assertThat(batching.nextSize()).isOne();
        assertThat(batching.nextSize()).isEqualTo(Batching.MAX_LOCKS);
        batching.noteSingle(SILENCE, tick());
        batching.noteBatch(SILENCE, tick(), true);
        assertThat(batching.isOn()).as("in an outage").isTrue();

        Deadline beforeTheRecovery = tick();
        batching.noteSingle(CONFIRMED, tick());
        batching.noteBatch(SILENCE, beforeTheRecovery, true);
        batching.noteBatch(SILENCE, tick(), false);
        assertThat(batching.isOn()).isTrue();

        batching.noteBatch(SILENCE, tick(), true);
        assertThat(batching.isOn()).isFalse();
        batching.noteBatch(CONFIRMED, time, true);
        assertThat(batching.isOn()).as("after a late answer").isTrue();
    }
}
