package instance

import (
	"context"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/admin/share"
	"github.com/ticketing-io/ticketing/internal/base/statefile"
	"github.com/ticketing-io/ticketing/internal/jobs/incidents"
	"github.com/ticketing-io/ticketing/internal/jobs/runs"
	"github.com/ticketing-io/ticketing/internal/observe/contention"
	"github.com/ticketing-io/ticketing/internal/observe/problems"
	"github.com/ticketing-io/ticketing/internal/observe/recent"
	"github.com/ticketing-io/ticketing/internal/observe/requests"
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
func (i *Instance) tables() []keptTable {
	journal, format, fileLimit := i.history.Journal()
	return []keptTable{
		{statefile.Spec{Name: "journal", Format: format, Minor: journalMinor, Limit: fileLimit}, journal},
		{statefile.Spec{Name: "runs", Format: runs.Format, Minor: runs.Minor, Limit: 2 * i.Node.Admin.OutputMemory << 20}, i.runs},
		{statefile.Spec{Name: "profile", Format: contention.Format, Limit: 3 * contention.MaxMemory}, &i.profile.store},
		{statefile.Spec{Name: requests.Name, Format: requests.Format, Limit: 3 * requests.MaxMemory}, i.requests},
		{statefile.Spec{Name: "incidents", Format: incidents.Format, Limit: incidents.MaxFile}, i.incidents},
		{statefile.Spec{Name: problems.Name, Format: problems.Format, Minor: problems.Minor, Limit: problems.MaxFile}, i.problems},
	}
}

func (i *Instance) tablesByName() *share.ByName[statefile.Table] {
	all := share.ByName[statefile.Table]{}
	for _, t := range i.tables() {
		all[t.Name] = t.Table
	}
	all[recent.TableName] = &i.vitals.store
	if i.backups != nil {
		all["backups"] = i.backups
	}
	return &all
}

// openFiles starts to load and save the history and the tables in the data directory.
//
// It waits for the incidents. Their file has earlier versions of each, so a board that saw only a part of it would take a
// closed incident for an open one. It would also replace what it had not seen yet.
func (i *Instance) openFiles(ctx context.Context, dir string) {
	ctx, cancel := context.WithTimeout(ctx, incidentsLoadTime)
	defer cancel()
	i.keepLinkedRuns()
	i.files = append(i.files, history.Open(i.history, dir, i.Logger).File)
	for _, t := range i.tables() {
		file := statefile.OpenTable(t.Table, t.Spec, dir, i.Logger)
		i.files = append(i.files, file)
		if t.Table == i.incidents {
			file.AwaitLoad(ctx)
		}
	}
}

// closeFiles saves the last changes, until the context ends.
func (i *Instance) closeFiles(ctx context.Context) {
	var closing sync.WaitGroup
	for _, f := range i.files {
		closing.Go(func() { f.Close(ctx) })
	}
	closing.Wait()
}
