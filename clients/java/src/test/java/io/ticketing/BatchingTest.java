package io.ticketing;

import static io.ticketing.Endpoint.RENEW_BATCH;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the answer to a batch means, and how a client adapts its requests. */
class BatchingTest {
    private final Deadline time = Deadline.now();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            200 | {"results": [{"code": "no_leader"}, {"valid_ms": 1}]}       | ok
            200 | {"results": [{"code": "busy"}, {"code": "not_current"}]}    | not_current
            200 | {"results": [{"code": "ok"}, {}, 7]}                        | unknown
            200 | {"valid_ms": 1}                                             | unknown
            200 | {"results": []}                                             | unknown
            400 | {"code": "invalid"}                                         | invalid
            404 | <html>                                                      | unknown
            401 | {"code": "unauthorized"}                                    | unauthorized
            413 | <html>                                                      | too_large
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
                assertThat(answer.results("renew"))
                        .allMatch(each -> !each.is(Answer.OK) || !each.leaseEnd().isBefore(time));
            } else {
                assertThat(answer.code()).as(damaged).isEqualTo(Answer.UNKNOWN);
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            400 | {"code": "invalid"}       | 1
            422 | {"code": "unsupported"}   | 1
            413 | <html>                    | 1
            200 | {"released": true}        | 1
            500 | <html>                    | 2
            429 | <html>                    | 0
            503 | <html>                    | 0
            401 | {"code": "unauthorized"}  | 0
            200 | {"results": [{}]}         | 0
            """)
    void someFailuresTurnBatchesOfReleasesOff(int status, String body, int untilOff) {
        Batching batching = new Batching();
        for (int count = 1; count <= 3; count++) {
            batching.note(Answer.parse(Endpoint.RELEASE_BATCH, status, body, time));
            assertThat(batching.isOn()).isEqualTo(untilOff == 0 || count < untilOff);
        }
    }

    @Test
    void smallRequestsGrowFourfoldUntilALargerOneFails() {
        SmallRequests small = new SmallRequests();
        small.noteEnd(1, Renewal.Result.FAILED, true);
        for (int size : List.of(1, 4, 16)) {
            assertThat(small.nextSize()).isEqualTo(size);
            small.noteEnd(size, Renewal.Result.ANSWERED, true);
        }
        small.noteEnd(64, Renewal.Result.UNAVAILABLE, true);
        small.noteEnd(16, Renewal.Result.FAILED, true);
        assertThat(small.nextSize()).isEqualTo(64);
        small.noteEnd(64, Renewal.Result.OVERDUE, true);
        small.noteEnd(16, Renewal.Result.ANSWERED, true);
        assertThat(small.nextSize()).isEqualTo(16);
    }
}
