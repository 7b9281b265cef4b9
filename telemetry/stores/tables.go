package stores

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs/incidents"
	"github.com/ticketing-io/ticketing/telemetry/jobs/runs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
	"github.com/ticketing-io/ticketing/telemetry/requests"
	"github.com/ticketing-io/ticketing/telemetry/share"
	"github.com/ticketing-io/ticketing/telemetry/statefile"
)

// incidentsLoadTime is how long a start waits for the file of the incidents. The node serves its clients meanwhile.
const incidentsLoadTime = 5 * time.Second

// journalMinor makes the journal's format 1.2, whose records can say why a lock was lost.
const journalMinor = 2

// keptTable is a table that the nodes copy from each other, and that each saves in a file.
type keptTable struct {
	statefile.Spec
	statefile.Table
}

// tables returns what the server keeps beside the history. A file may double before it is rewritten.
func (s *Stores) tables() []keptTable {
	journal, format, fileLimit := s.History.Journal()
	return []keptTable{
		{statefile.Spec{Name: "journal", Format: format, Minor: journalMinor, Limit: fileLimit}, journal},
		{statefile.Spec{Name: "runs", Format: runs.Format, Minor: runs.Minor, Limit: 2 * s.outputBytes}, s.Runs},
		{statefile.Spec{Name: "profile", Format: contention.Format, Limit: 3 * contention.MaxMemory}, &s.contention},
		{statefile.Spec{Name: requests.Name, Format: requests.Format, Limit: 3 * requests.MaxMemory}, s.Requests},
		{statefile.Spec{Name: "incidents", Format: incidents.Format, Limit: incidents.MaxFile}, s.Incidents},
		{statefile.Spec{Name: problems.Name, Format: problems.Format, Minor: problems.Minor, Limit: problems.MaxFile}, s.Problems},
	}
}

// Tables returns what the nodes copy from each other beside the history. The caller may add to it.
func (s *Stores) Tables() *share.ByName[statefile.Table] {
	all := share.ByName[statefile.Table]{}
	for _, t := range s.tables() {
		all[t.Name] = t.Table
	}
	all[recent.TableName] = &s.Vitals
	return &all
}

// OpenFiles starts to load and save the history and the tables in the data directory.
//
// It waits for the incidents. Their file has earlier versions of each, so a board that saw only a part of it would take a
// closed incident for an open one. It would also replace what it had not seen yet.
func (s *Stores) OpenFiles(ctx context.Context, dir string, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, incidentsLoadTime)
	defer cancel()
	s.files = append(s.files, history.Open(s.History, dir, log).File)
	for _, t := range s.tables() {
		file := statefile.OpenTable(t.Table, t.Spec, dir, log)
		s.files = append(s.files, file)
		if t.Table == s.Incidents {
			file.AwaitLoad(ctx)
		}
	}
}

// CloseFiles saves the last changes, until the context ends.
func (s *Stores) CloseFiles(ctx context.Context) {
	var closing sync.WaitGroup
	for _, f := range s.files {
		closing.Go(func() { f.Close(ctx) })
	}
	closing.Wait()
}
