package io.ticketing;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** The countdown of a grant, and the cause of its loss. A renewal is due after 80 seconds, and the end after 239. */
class LeaseTest {
    private static final Terms TERMS =
            new Terms(List.of("k"), null, ofSeconds(240), ZERO, Deadline.FOREVER, ZERO, null, false, false);

    private final Deadline start = Deadline.now();
    private final Lease lease = new Lease(TERMS, confirmation(0));
    private long millis = start.wallMillis();
    private final Stalls stalls = new Stalls(() -> millis);

    private Deadline at(int seconds) {
        return start.plus(ofSeconds(seconds));
    }

    private Answer confirmation(int sent) {
        return Answer.parse("renew", 200, "{\"valid_ms\": 240000}", at(sent));
    }

    private void fail(int seconds, int status, String code) {
        lease.count(Answer.parse("renew", status, "{\"code\": \"" + code + "\"}", at(seconds)), at(seconds));
    }

    private void stall(int from, int to) {
        stalls.expect(at(from).wallMillis());
        millis = at(to).wallMillis();
    }

    @Test
    void silenceAfterARefusedBatchIsTheReportedFailure() {
        lease.count(Answer.parse(Endpoint.RENEW_BATCH, 413, "", at(80)), at(80));
        lease.count(Answer.unknown("no answer in time"), at(81));
        assertThat(lease.whyExpired(null)).contains("no answer in time");
    }

    @Test
    void leaseAndNextRenewalCountFromTheSending() {
        assertThat(lease.untilRenewal()).isBetween(ofSeconds(40), ofSeconds(80));

        Lease old = new Lease(TERMS, confirmation(-100));
        old.count(confirmation(-90), at(-90));
        assertThat(old.end()).isEqualTo(at(149));
        assertThat(old.untilRenewal()).isZero();
    }

    @Test
    void earlierAttemptsAnswerDoesNotShortenTheLease() {
        lease.count(confirmation(2), at(2));
        lease.count(confirmation(1), at(1));
        assertThat(lease.end()).isEqualTo(at(241));
    }

    @Test
    void answerToAnEarlierRequestDoesNotReplaceARequestedRenewal() {
        Lease extended = new Lease(TERMS, confirmation(-2));
        extended.renewNow();
        extended.count(confirmation(-1), at(-1));
        assertThat(extended.untilRenewal()).isZero();
        extended.count(confirmation(100), at(100));
        assertThat(extended.untilRenewal()).isPositive();
    }

    @Test
    void endedLeaseStaysEnded() {
        Lease expired = new Lease(TERMS, confirmation(-240));
        fail(1, 410, "not_current");
        for (Lease ended : List.of(expired, lease)) {
            ended.count(confirmation(2), at(2));
            assertThat(ended.usable()).isZero();
        }
    }

    @Test
    void leaseJoinsARenewalOnlyIfItIsNearlyDue() {
        assertThat(lease.beginRenewal(0.25)).isFalse();
        Lease older = new Lease(TERMS, confirmation(-61));
        assertThat(older.beginRenewal(0.25)).isTrue();
        assertThat(older.beginRenewal(0.25)).as("twice").isFalse();
    }

    @Test
    void retryBeginsAlthoughTheLeaseHadJoinedItsBatchEarly() {
        fail(70, 503, "no_leader");
        lease.endRenewal(ZERO);
        assertThat(lease.beginRenewal(0)).isTrue();
    }

    @Test
    void failureOfACopyNeedsNoRetryIfAnotherHasRenewedTheLockMeanwhile() {
        Lease renewedMeanwhile = new Lease(TERMS, confirmation(-10));
        renewedMeanwhile.count(Answer.unknown("no answer in time"), at(-5));
        assertThat(renewedMeanwhile.hasFailed()).isFalse();
    }

    @Test
    void smallRequestsBeginAfterTwoFailedBatchesAndEndWithAConfirmation() {
        for (Renewal.Result result : Renewal.Result.values()) {
            lease.countBatch(result, at(80));
        }
        assertThat(lease.beginSmallRequests()).isFalse();
        lease.countBatch(Renewal.Result.FAILED, at(81));
        assertThat(lease.beginSmallRequests()).isTrue();
        assertThat(lease.beginSmallRequests()).as("twice").isFalse();

        lease.count(confirmation(82), at(82));
        lease.countBatch(Renewal.Result.FAILED, at(160));
        assertThat(lease.beginSmallRequests()).isFalse();
    }

    @Test
    void attemptsWithoutAnAnswerCountFromTheFirst() {
        fail(80, 503, "no_leader");
        fail(90, 503, "unknown");
        stall(100, 110);
        assertThat(lease.causeOfExpiry(stalls)).isEqualTo(new LossCause("no_answer", 159_000));
    }

    @Test
    void stallsThatFillMostOfTheTimeAreReportedWithTheLongest() {
        fail(80, 503, "no_leader");
        stall(100, 150);
        stall(200, 300);
        assertThat(lease.causeOfExpiry(stalls)).isEqualTo(new LossCause("stalled", 100_000));
    }

    @Test
    void stallBeforeTheRenewalWasDueIsNoCause() {
        stall(0, 85);
        assertThat(lease.causeOfExpiry(stalls)).isNull();
    }

    @Test
    void lateFirstAttemptIsNoCause() {
        fail(200, 503, "no_leader");
        assertThat(lease.causeOfExpiry(stalls)).isNull();
    }

    @Test
    void refusedTokenOutlastsLaterSilence() {
        fail(80, 503, "no_leader");
        fail(230, 401, "unauthorized");
        fail(231, 503, "no_leader");
        assertThat(lease.causeOfExpiry(stalls)).isEqualTo(LossCause.REFUSED);
    }
}
