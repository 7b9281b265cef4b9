package problems

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// This file finds the locks that ended before their work, and says why.

// LossReason is what a holder's own requests show about a lock that it has lost. The values are stored, and all but
// the last two are the names of wire.Loss.
type LossReason string

// The reasons. "" means that the holder gave none, or was never heard from again.
const (
	ReachedMaximum LossReason = "maximum"
	GotNoAnswer    LossReason = "no_answer"
	StoodStill     LossReason = "stalled"
	WasRefused     LossReason = "refused"
	CameLate       LossReason = "late" // it renewed or released the lock after the expiry, without giving a reason

	// EndedInTime means that only the release was late. The expiry can have caused waits, but no lock was lost.
	EndedInTime LossReason = "in_time"
)

// Loss is why a lock was lost, and for how long that cause had lasted. Each can be empty.
type Loss struct {
	Why    LossReason   `json:"loss,omitempty"`
	Lasted units.Millis `json:"loss_time,omitempty"`
}

// hasOwnCause reports whether the holder has given a reason for a loss that rules out the server.
func (h *Harm) hasOwnCause() bool {
	return h.Known != nil && (h.Known.Why == ReachedMaximum || h.Known.Why == StoodStill || h.Known.Why == WasRefused)
}

// lossCause describes a lost hold, without a culprit.
func (h *Hold) lossCause() Cause {
	cause := Cause{Kind: NoRenewal, Loss: h.Loss, Lease: h.Lease, Renewals: h.Renewals, Since: h.lastHeard()}
	if h.Ending == GivenUp {
		cause.Kind = GaveUp
	}
	if h.Loss.Why == ReachedMaximum {
		cause.Since = h.From
	}
	return cause
}

// lostHolds returns the lost locks among one pattern's holds.
func (j *judgment) lostHolds(holds []*Hold) (harms []*Harm) {
	for program, lost := range groupBy(where(holds, (*Hold).isLost), byProgram) {
		if j.runOutOnPurpose(having(holds, byProgram, program)) {
			continue
		}
		for _, h := range lost {
			if h.Loss.Why == EndedInTime {
				continue
			}
			harm := &Harm{Call: h.Call, Symptom: Lost, Known: new(h.lossCause())}
			harm.From = h.lastHeard()
			harms = append(harms, harm)
		}
	}
	return harms
}

// connection identifies a process for certain. Its name doesn't, because a restarted container keeps its name and its
// process ID.
type connection struct {
	process string
	port    uint16
}

func connectionOf(c *Call) connection { return connection{c.Process, c.Port} }

// runOutOnPurpose reports whether a program lets its leases on one pattern run out, as a rate limiter does. It never
// renews or releases them, even late, and it has asked again on a connection whose earlier lease had expired.
func (j *judgment) runOutOnPurpose(holds []*Hold) bool {
	ended := where(holds, func(h *Hold) bool { return !h.IsOpen })
	wasAttended := func(h *Hold) bool { return h.Ending != Expired || h.Renewals > 0 || h.IsRun || h.Loss.Why != "" }
	if len(ended) < sustained || slices.ContainsFunc(ended, wasAttended) {
		return false
	}
	firstExpiry := map[connection]units.Millis{}
	for _, h := range slices.Backward(ended) {
		firstExpiry[connectionOf(&h.Call)] = h.To
	}
	livedOn := func(c *Call) bool {
		expiry, hasExpired := firstExpiry[connectionOf(c)]
		return hasExpired && c.Port != 0 && c.From >= expiry
	}
	triedAgain := func(h *Harm) bool { return h.Symptom == FailedTry && livedOn(&h.Call) }
	return slices.ContainsFunc(callsOf(holds), livedOn) || slices.ContainsFunc(j.Harms, triedAgain)
}

// explainLosses says why some locks ended before their work. For overlaps, it describes the longest one.
func (c *comparison) explainLosses(harms []*Harm) Cause {
	who := c.culpritOf(callsOf(harms))
	described := typicalLoss(harms, &who)
	if harms[0].Symptom == Overlap {
		described = longestOverlap(harms)
		who.Client, who.Key = described.Client, described.Key
	}

	holds := c.holds[described.Pattern]
	lost := where(holds, func(h *Hold) bool { return h.Token == described.Token && h.isLost() })
	cause := *described.Known
	if len(lost) > 0 {
		cause = lost[0].lossCause()
		cause.LateBy, cause.OtherClient = described.Known.LateBy, described.Known.OtherClient
		who.Source = cmp.Or(who.Source, lost[0].Source)
		cause.Kind = cmp.Or(c.faultBehind(harms), cause.Kind)
		if changed, isFound := c.changedSetting(who, lost, LeaseTime); isFound {
			cause.Measure, cause.Is, cause.Was = changed.Measure, changed.Is, changed.Was
			who.Rollout = cmp.Or(who.Rollout, changed.Rollout)
		}
	}
	cause.Culprit, cause.Token, cause.IsOtherItself = who, described.Token, described.Known.IsOtherItself
	for _, other := range c.harms[described.Pattern] {
		if other.Symptom == Revoked && other.Token == described.Token {
			cause.Kind, cause.Admin, cause.Reason = ByAdmin, other.Known.Admin, other.Known.Reason
		}
	}
	return cause
}

func longestOverlap(harms []*Harm) *Harm {
	byLateness := func(a, b *Harm) int { return cmp.Compare(a.Known.LateBy, b.Known.LateBy) }
	return lastOf(slices.SortedStableFunc(slices.Values(harms), byLateness))
}

// typicalLoss returns the last of the culprit's losses that has their most frequent reason. A reason arrives after the
// expiry, so in a tie it wins over the lack of one.
func typicalLoss(harms []*Harm, who *Culprit) *Harm {
	own := where(harms, func(h *Harm) bool {
		return (who.Program == "" || h.Program == who.Program) && (who.Client == "" || h.Client == who.Client)
	})
	weights := map[LossReason]float64{}
	for _, h := range own {
		weights[h.Known.Why] += h.Weight
	}
	return lastOf(slices.SortedStableFunc(slices.Values(own), func(a, b *Harm) int {
		return cmp.Or(cmp.Compare(weights[a.Known.Why], weights[b.Known.Why]), cmp.Compare(a.Known.Why, b.Known.Why))
	}))
}
