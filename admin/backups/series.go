package backups

import "time"

const (
	// MaxAge is the longest time between two daily backups. The alert TicketingBackupMissing has the same limit.
	MaxAge = 36 * time.Hour
	// dailySpan is the shortest time from the first to the last of the backups of three days. Timers add a random delay.
	dailySpan = 44 * time.Hour
	// maxAhead is how far in the future a stored time may be. A later one is from a wrong clock, and would hide that backups stop.
	maxAhead = time.Hour
)

// Status is the state of a cluster's backups, as the admin API shows it.
type Status struct {
	// StoredAt is when the last backup was stored. It is zero if none is known, and Age is then 0.
	StoredAt time.Time `json:"stored_at,omitzero"`
	Age      int64     `json:"age_ms,omitempty"`
	// RecordsLost means that the last backup is from after a loss of data, and lacks the earlier records.
	RecordsLost bool `json:"records_lost,omitempty"`
	// UnconfirmedAt is when the first snapshot since then was requested that no command has reported as stored.
	UnconfirmedAt time.Time `json:"unconfirmed_at,omitzero"`
	// Stopped means that daily backups are expected, but the last one is older than MaxAge.
	Stopped bool `json:"stopped,omitempty"`
}

// series describes the latest run of backups that were each at most MaxAge apart. Its times are Unix times in milliseconds,
// or 0 for never.
type series struct {
	First       int64 `json:"first,omitempty"`
	Last        int64 `json:"last,omitempty"`
	Unconfirmed int64 `json:"unconfirmed,omitempty"` // see Status.UnconfirmedAt
	RecordsLost bool  `json:"records_lost,omitempty"`
	// WasDaily means that backups have been daily since Ended, even if this series is too short to show that.
	WasDaily bool `json:"follows_daily,omitempty"`
	// Ended is when an admin last declared that daily backups are no longer expected.
	Ended int64 `json:"ended,omitempty"`
}

func between(from, to int64) time.Duration { return time.UnixMilli(to).Sub(time.UnixMilli(from)) }

// believed returns the series without the times that a clock that was ahead has written.
func (s series) believed(now time.Time) series {
	if between(now.UnixMilli(), s.Ended) > maxAhead {
		s.Ended = 0
	}
	if between(now.UnixMilli(), max(s.Last, s.Unconfirmed)) > maxAhead {
		return series{WasDaily: s.isDaily(), Ended: s.Ended}
	}
	return s
}

func (s series) withAttempt(now time.Time) series {
	if s.Unconfirmed == 0 {
		s.Unconfirmed = max(now.UnixMilli(), s.Last+1)
	}
	return s
}

func (s series) withBackup(now time.Time, recordsLost bool) series {
	at := max(now.UnixMilli(), s.Last+1) // merge prefers the later backup, also if this leader's clock is a little behind
	if between(s.Last, at) > MaxAge {
		s.WasDaily = s.isDaily()
		s.First = at
	}
	s.Last, s.Unconfirmed, s.RecordsLost = at, 0, recordsLost
	return s
}

// withEnd returns the series in which the backups up to a time no longer count as daily ones.
func (s series) withEnd(at int64) series {
	if at > s.Ended {
		s.Ended = at
		s.WasDaily = false
	}
	return s
}

// isDaily reports whether a backup is expected every day. That begins with backups on three days in a row, and only withEnd ends it.
func (s series) isDaily() bool {
	return s.WasDaily || between(max(s.First, s.Ended), s.Last) >= dailySpan
}

// merge combines what two nodes know. The order doesn't matter.
func (s series) merge(other series) series {
	s = s.withEnd(other.Ended)
	other = other.withEnd(s.Ended)
	if other.Last > s.Last {
		s, other = other, s
	}
	// A new leader may have noted a backup before it has learned of the earlier ones.
	continuesOther := other.Last != 0 && other.First < s.First && between(other.Last, s.First) <= MaxAge
	if continuesOther {
		s.First = other.First
	}
	s.WasDaily = s.WasDaily || other.isDaily()
	isEarlierAttempt := other.Unconfirmed > s.Last && (s.Unconfirmed == 0 || other.Unconfirmed < s.Unconfirmed)
	if isEarlierAttempt {
		s.Unconfirmed = other.Unconfirmed
	}
	return s
}

func (s series) status(now time.Time) (st Status) {
	if s.Unconfirmed != 0 {
		st.UnconfirmedAt = time.UnixMilli(s.Unconfirmed).UTC()
	}
	if s.Last == 0 {
		return st
	}
	age := max(between(s.Last, now.UnixMilli()), time.Millisecond)
	st.StoredAt, st.Age, st.RecordsLost = time.UnixMilli(s.Last).UTC(), age.Milliseconds(), s.RecordsLost
	st.Stopped = age > MaxAge && s.isDaily()
	return st
}
