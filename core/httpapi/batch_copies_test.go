package httpapi

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// renewalsFrom returns a batch of different entries for the key k. Their sources are numbered from first.
func renewalsFrom(first, count int) string {
	entries := make([]string, count)
	for i := range entries {
		entries[i] = withField(fmt.Sprintf(`"lease": "15s", "source": "%d"`, first+i), firstEntry)
	}
	return batchOf(entries...)
}

// wantValid waits for the results of a batch, and compares their validities.
func (p *pending) wantValid(want ...int) {
	p.t.Helper()
	var got []any
	for _, result := range p.want(200)["results"].([]any) {
		got = append(got, result.(map[string]any)["valid_ms"])
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		p.t.Errorf("got the validities %v, want %v", got, want)
	}
}

func TestCopyOfARenewalCostsNoCommandAndExtendsNoLease(t *testing.T) {
	withSlowCommits(t, func(n *testNode, log *slowLog) {
		first := n.post("renew", renewalsFrom(0, 2))
		time.Sleep(2 * time.Second)
		overlapping := n.post("renew", renewalsFrom(1, 2))
		otherName := n.post("renew", withField(`"name": "other"`, renewalsFrom(0, 1)))
		otherToken := n.post("renew", renewalsFrom(0, 1), "Authorization", "Bearer web-secret")
		if got := n.service.Stats().Renewals; got != 5 {
			t.Errorf("the service has %d renewals", got)
		}
		log.commitsUntil(first, overlapping, otherName, otherToken)
		first.wantValid(15000, 15000)
		overlapping.wantValid(12998, 15000)

		time.Sleep(time.Second)
		next := n.post("renew", renewalsFrom(0, 2))
		log.commitsUntil(next)
		next.wantValid(15000, 15000)
	})
}

func TestCopyThatIsLaterThanItsLeaseIsNotConfirmed(t *testing.T) {
	withSlowCommits(t, func(n *testNode, log *slowLog) {
		batch := batchOf(withField(`"lease": "1s"`, firstEntry))
		first := n.post("renew", batch)
		time.Sleep(time.Second)
		late := n.post("renew", batch)
		log.commitsUntil(first, late)
		late.want(503, "code=unknown")
	})
}

func TestCopyConfirmsNothingThatChangedBeforeItWasSent(t *testing.T) {
	for name, change := range map[string]func(s *service.Service){
		"forced release":  func(s *service.Service) { s.ForceRelease("other", 2, func(bool, error) {}) },
		"waiting release": func(s *service.Service) { s.Evict("other", 2) },
		"stop":            func(s *service.Service) { s.Stop("other", 2, "ana", "it hangs", 0, func(error) {}) },
	} {
		t.Run(name, func(t *testing.T) {
			withSlowCommits(t, func(n *testNode, log *slowLog) {
				grant := n.post("acquire", `{"key": "other", "stoppable": true}`)
				log.commitsUntil(grant)
				grant.want(200, "token=2")
				const changed = `{"key": "other", "token": "2"}`
				others := slices.Repeat([]string{firstEntry}, maxBatchEntries-1)
				first := n.post("renew", batchOf(append([]string{changed}, others...)...))
				log.commitOne()

				change(n.service)
				log.commitOne()
				log.commitOne()
				late := n.post("renew", batchOf(changed, firstEntry))
				log.commitsUntil(first, late)
				first.wantCodes(map[string]int{codeOK: maxBatchEntries})
				late.wantCodes(map[string]int{codeUnknown: 1, codeOK: 1})
			})
		})
	}
}

func TestCopyOfAReservationsRenewalHasLessTimeLeft(t *testing.T) {
	original := entry{decision: decision{answer: service.Answer{Outcome: service.Renewed}}}
	original.answer.Ext = &wire.Fields{Reserve: time.Minute}
	got := original.olderBy(time.Second).answer.Ext.Reserve
	if got != 58999*time.Millisecond || original.answer.Ext.Reserve != time.Minute {
		t.Errorf("the copy has %v left, and the original %v", got, original.answer.Ext.Reserve)
	}
}

func TestAbandonedBatchGoesOnOnlyWhileACopyWaits(t *testing.T) {
	withSlowCommits(t, func(n *testNode, log *slowLog) {
		full := renewalsFrom(0, maxBatchEntries)
		first, second := n.post("renew", full), n.post("renew", full)
		first.hangUp()
		synctest.Wait()
		if commits := log.commitsUntil(second); commits > maxBatchEntries/smallWindow {
			t.Errorf("the copy took %d commits", commits)
		}
		second.wantCodes(map[string]int{codeOK: maxBatchEntries})

		first, second = n.post("renew", full), n.post("renew", full)
		first.hangUp()
		second.hangUp()
		synctest.Wait()
		third := n.post("renew", renewalsFrom(maxBatchEntries-1, 1))
		log.commitsUntil(third)
		third.wantValid(15000)
		if got := n.service.Stats().Renewals; got != 0 {
			t.Errorf("the service got %d further renewals", got)
		}
	})
}

// The rows are the slowest ones of docs/reference/limits.md.
func TestHoldersKeepTheirLocksWhenSyncsSuddenlyBecomeSlow(t *testing.T) {
	for _, row := range []struct {
		sync           time.Duration
		locks, batches int
	}{{time.Second, 3000, 3}, {time.Second, 3000, 10}, {1500 * time.Millisecond, 2000, 2}} {
		t.Run(fmt.Sprint(row), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, log := startLeader(t, Config{MaxConnections: 1024}, nil)
				time.Sleep(service.Regroup)
				grant := n.claim(1, longLease)
				log.commit()
				grant.want(200)

				var holders []*impatientHolder
				for i := range row.batches {
					size := row.locks / row.batches
					holders = append(holders, &impatientHolder{node: n, batch: renewalsFrom(i*size, size)})
				}
				// A flood of acquires and releases would take a quarter of each commit.
				commitTime := row.sync * 4 / 3
				start, committed := time.Now(), time.Now()
				for time.Since(start) < 20*time.Second {
					if log.inFlight.Load() == nil {
						committed = time.Now()
					} else if time.Since(committed) >= commitTime {
						log.commitOne()
						committed = time.Now()
					}
					for _, h := range holders {
						h.step(start)
					}
					time.Sleep(50 * time.Millisecond)
				}
				for _, h := range holders {
					h.hangUp()
				}
				time.Sleep(answerTime)
			})
		})
	}
}

// impatientHolder renews a batch like the Python library, but resends it every second for as long as it is overdue.
type impatientHolder struct {
	node     *testNode
	batch    string
	attempts []*pending
	sent     []time.Time
	validEnd time.Time
}

// step does what is due. The first renewal is due at start.
func (h *impatientHolder) step(start time.Time) {
	const margin, leftWhenDue, maxCopies = 750 * time.Millisecond, 10750 * time.Millisecond, 3
	if h.validEnd.IsZero() {
		h.validEnd = start.Add(leftWhenDue)
	}
	for i, p := range h.attempts {
		if isClosed(p.done) {
			h.validEnd = h.sent[i].Add(p.leastValid())
			h.hangUp()
			break
		}
	}
	left := time.Until(h.validEnd)
	if left < margin {
		h.node.t.Fatalf("after %v, a renewal has failed or come too late", time.Since(start))
	}
	count := len(h.attempts)
	if left > leftWhenDue || count > 0 && time.Since(h.sent[count-1]) < time.Second {
		return
	}
	if count == maxCopies {
		h.attempts[count-1].hangUp()
		h.attempts, h.sent = h.attempts[:count-1], h.sent[:count-1]
	}
	h.attempts, h.sent = append(h.attempts, h.node.post("renew", h.batch)), append(h.sent, time.Now())
}

func (h *impatientHolder) hangUp() {
	for _, p := range h.attempts {
		p.hangUp()
	}
	h.attempts, h.sent = nil, nil
}

// leastValid returns the shortest validity among the results of a batch, which is 0 if an entry has failed.
func (p *pending) leastValid() time.Duration {
	least := time.Hour
	for _, result := range p.want(200)["results"].([]any) {
		milliseconds, _ := result.(map[string]any)["valid_ms"].(float64)
		least = min(least, time.Duration(milliseconds)*time.Millisecond)
	}
	return least
}
