package snapshotfile

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/core/lock"
)

// Summary is the output of snapshot save --json.
type Summary struct {
	File  string `json:"file"`
	Bytes int    `json:"bytes"`
	// Content is nil if the format is newer than this program.
	*Content
	Level uint32 `json:"level"`
	// TakenAt is zero if the format has no time. TakenAfter is then the time of the newest job record, if there is one.
	TakenAt     time.Time `json:"taken_at,omitzero"`
	TakenAfter  time.Time `json:"taken_after,omitzero"`
	Jobs        *int      `json:"jobs,omitempty"` // nil if not even the head of a newer format can be read
	RecordsLost bool      `json:"records_lost,omitempty"`
	SetAside    string    `json:"set_aside,omitempty"`
}

// Content is what only a program that knows a snapshot's format can say about it.
type Content struct {
	Held    int    `json:"held"`
	Next    string `json:"next_token"`
	Cooling int    `json:"cooling,omitempty"`
}

// Describe decodes a snapshot completely and returns its properties. It fails if the snapshot is
// damaged. Of a newer format, it verifies only the checksum, so that backups go on after an upgrade of the servers.
func Describe(file string, data []byte) (Summary, error) {
	head, err := lock.ReadBackupHead(bytes.NewReader(data))
	s := Summary{File: file, Bytes: len(data), TakenAt: head.Taken.Truncate(time.Second), RecordsLost: head.Lost}
	if err == nil {
		s.Jobs = &head.Jobs
	}
	m, err := lock.ReadBackup(bytes.NewReader(data))
	if errors.Is(err, lock.ErrTooNew) {
		s.Level, err = lock.VerifyBackup(data)
		return s, err
	}
	if err != nil {
		return Summary{}, err
	}
	s.Level = m.Level()
	s.Content = &Content{m.Held(), strconv.FormatUint(m.NextToken(), 10), m.Summary().Cooling}
	if s.TakenAt.IsZero() {
		s.TakenAfter = newestRecord(m)
	}
	return s, nil
}

// newestRecord returns when a job last started or ended, or zero without jobs.
func newestRecord(m *lock.Machine) time.Time {
	var newest time.Duration
	for _, j := range m.Jobs() {
		newest = max(newest, j.Used, j.LastSuccess.End, j.LastFailure.End)
	}
	if newest == 0 {
		return time.Time{}
	}
	return time.Unix(0, int64(newest)).UTC().Truncate(time.Second)
}

// RecordsText says when the snapshot was taken and how many jobs it has. Jobs must not be nil.
func (s Summary) RecordsText() string {
	taken := backups.TakenText(s.TakenAt)
	if !s.TakenAfter.IsZero() {
		taken = "taken after " + s.TakenAfter.Format(time.RFC3339)
	}
	return fmt.Sprintf("%s, jobs: %d", taken, *s.Jobs)
}

// ContentText describes what the snapshot contains.
func (s Summary) ContentText() string {
	if s.Content != nil {
		return fmt.Sprintf("%s, locks held: %d%s, next token: %s", s.RecordsText(), s.Held, view.CoolingText(s.Cooling), s.Next)
	}
	text := fmt.Sprintf("checksum verified. Its format %d is newer than this program, which can't count its locks or restore it.", s.Level)
	if s.Jobs == nil {
		return text
	}
	return s.RecordsText() + ", " + text
}

// WarnIfIncomplete prints a warning if a snapshot is from after a loss of data.
func WarnIfIncomplete(p *cli.Program, file Summary) {
	if file.RecordsLost {
		fmt.Fprintln(p.Stderr, "ticketing: this snapshot is from after a loss of data, and lacks the earlier records. "+
			p.Hints.Complete(`Keep the older backups, and see "ticketing status".`))
	}
}
