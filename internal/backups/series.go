package backups

import "time"

const (
	// MaxAge is the longest time between two daily backups. The alert TicketingBackupMissing has the same limit.
	MaxAge = 36 * time.Hour
	// dailySpan is the shortest time from the first to the last of the backups of three days. Timers add a random delay.
	dailySpan = 44 * time.Hour
	// resumedSpan is how long after the first backup of a series another one must come to count as that of another day.
	resumedSpan = 12 * time.Hour
	// confirmTime is how long a command may take to store a snapshot before its attempt counts as failed.
	confirmTime = time.Hour
	// maxAhead is how far in the future a stored time may be. A later one is from a wrong clock, and would hide that backups stop.
	maxAhead = time.Hour
)

// Status is the state of a cluster's backups, as the admin API shows it. It is an alias, so that exported names can use it.
type Status = struct {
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
	// FollowsDaily means that daily backups had stopped before the series began.
	FollowsDaily bool `json:"follows_daily,omitempty"`
}

func between(from, to int64) time.Duration { return time.UnixMilli(to).Sub(time.UnixMilli(from)) }

// believed returns the series, or an empty one if a clock that was ahead has written it.
func (s series) believed(now time.Time) series {
	if between(now.UnixMilli(), max(s.Last, s.Unconfirmed)) > maxAhead {
		return series{}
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
		s.First, s.FollowsDaily = at, s.isDaily(now)
	}
	s.Last, s.Unconfirmed, s.RecordsLost = at, 0, recordsLost
	return s
}

// isDaily reports whether a backup is expected every day. That takes backups on three days in a row.
//
// After daily backups have stopped, a single one doesn't restart the expectation. That is how an admin ends the backups on purpose.
// But a failed attempt or a backup on the next day does, because both show that a timer still runs.
func (s series) isDaily(now time.Time) bool {
	hasFailed := s.Unconfirmed != 0 && between(s.Unconfirmed, now.UnixMilli()) > confirmTime
	hasResumed := s.FollowsDaily && (hasFailed || between(s.First, s.Last) >= resumedSpan)
	return hasResumed || between(s.First, s.Last) >= dailySpan
}

// merge combines what two nodes know. The order doesn't matter.
func (s series) merge(other series) series {
	if other.Last > s.Last {
		s, other = other, s
	}
	// A new leader may have noted a backup before it has learned of the earlier ones.
	continuesOther := other.Last != 0 && other.First < s.First && between(other.Last, s.First) <= MaxAge
	if continuesOther {
		s.First, s.FollowsDaily = other.First, other.FollowsDaily
	}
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
	st.Stopped = age > MaxAge && s.isDaily(now)
	return st
}
