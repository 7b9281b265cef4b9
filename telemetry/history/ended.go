package history

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

// Hold is a hold that has ended. Its times and durations are in ms.
type Hold struct {
	Key             string
	Token           uint64
	Client          string // the name with its process ID, or else the IP address
	From, To        units.Millis
	Lease, Cooldown int64 // Lease is 0 if it wasn't recorded
	Waited          int64 // 0 for a short wait
	Renewals        uint64
	Slots, ExitCode uint32
	Errored         bool
	WasCutOff       bool // it expired, or an admin released it

	Source, Outcome, Note, ReleasedBy string
}

// Length returns how long the hold lasted.
func (h *Hold) Length() units.Millis { return h.To - h.From }

// Holds returns the holds of some keys that reach into a range of Unix times, the earliest end first. It examines only the last
// limit holds. since is the time before which that limit or the journal's size has cut the list off, or 0.
func (s *Store) Holds(isWanted func(key string) bool, from, to units.Millis, limit int) (list []*Hold, since units.Millis) {
	since = s.HoldsSince().Millis()
	examined := 0
	span := units.MicroSpan{From: from.Micros(), To: to.LastMicro()}
	for r := range s.journal.Newest(journal.Filter{Span: span, Where: isHold}) {
		if examined == limit {
			since = max(since, r.To.Millis())
			break
		}
		examined++
		if isWanted(r.Key) {
			list = append(list, holdOf(r))
		}
	}
	slices.Reverse(list)
	return list, since
}

// HoldsBefore returns up to limit holds of a key that precede a grant and ended after a time, the latest first.
func (s *Store) HoldsBefore(key string, token uint64, since time.Time, limit int) (list []*Hold) {
	isEarlier := func(r *journal.Record) bool { return isHold(r) && r.Token < token }
	f := journal.Filter{Key: key, Span: units.MicroSpan{From: units.UnixMicros(since)}, Where: isEarlier}
	for r := range s.journal.Newest(f) {
		list = append(list, holdOf(r))
		if len(list) == limit {
			break
		}
	}
	return list
}

func holdOf(r *journal.Record) *Hold {
	h := &Hold{
		Key: r.Key, Token: r.Token, Client: r.Name, From: r.From.Millis(), To: r.To.Millis(), Waited: int64(r.Waited),
		Lease: int64(r.Lease), Cooldown: int64(r.Cooldown), Renewals: r.Renewals, Slots: uint32(r.Slots), ExitCode: uint32(r.ExitCode),
		Errored: r.Errored, Source: r.Source, Outcome: r.Outcome, Note: r.Note, ReleasedBy: r.ReleaserName,
		WasCutOff: r.Kind != journal.Released,
	}
	if h.Client == "" {
		h.Client = r.Host
	}
	return h
}

// leasesMax is how many ordinary holds of one minute are recorded with their lease. That is enough to notice a changed lease, and
// takes almost no room in a busy server's journal.
const leasesMax = 600

// leaseToRecord returns the lease for a hold's record in ms, or 0.
func (s *Store) leaseToRecord(e *events.Event, at units.Micros) uint64 {
	if e.Lease != 0 {
		return uint64(e.Lease.Milliseconds())
	}
	s.intake.turn(minuteOf(at))
	s.intake.now.leases++
	if s.intake.now.leases > leasesMax {
		return 0
	}
	return uint64(e.PlainLease)
}
