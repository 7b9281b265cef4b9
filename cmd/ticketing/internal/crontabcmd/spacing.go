package crontabcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

// checkSpacing asks the server for jobs whose entries differ from the locked ones in after only in white space.
// Such a job is an error if the entry is just getting its lock, and otherwise a note. locks are the values of --lock.
func (f *crontabFlags) checkSpacing(
	ctx context.Context, p *cli.Program, before, after *crontab.File, locks []string,
) (notes []crontab.Finding, err error) {
	jobs, err := after.Declared()
	if len(locks) == 0 || err != nil {
		return nil, nil // the declaration reports the error
	}
	broker, err := f.connect(p, after)
	if err != nil {
		return nil, nil // that one too
	}
	defer broker.Close()

	for _, entry := range after.LockedEntries() {
		if choosesKey(locks, entry.Key) {
			continue
		}
		job := jobs[slices.IndexFunc(jobs, func(j crontab.Declared) bool { return j.Key == entry.Key })]
		similar, err := findSimilar(ctx, broker, job, after.Source.Label())
		if errors.Is(err, client.ErrUnsupported) {
			return append(notes, uncheckedSpacing), nil
		}
		if err != nil {
			fault := declareFault(ctx, err)
			fault.Advice.Means = "Nothing was changed."
			return nil, fault
		}
		other := entry.SameCommandAmong(similar)
		if other == "" {
			continue
		}

		finding := spacingFinding(entry, other)
		hasSameKey := func(e crontab.LockedEntry) bool { return e.Key == entry.Key }
		hadKey := slices.ContainsFunc(before.LockedEntries(), hasSameKey)
		if !hadKey {
			err = fmt.Errorf("cannot lock line %d: %s", entry.Line, finding.Problem)
			return nil, cli.NewFault(exitcode.Error, err, "", finding.Cure)
		}
		notes = append(notes, finding)
	}
	return notes, nil
}

var uncheckedSpacing = crontab.Finding{
	Problem: "this server can't look for a job whose command differs only in white space, and so has another key",
	Cure:    `Check that "ticketing jobs KEY" lists all your hosts.`,
	IsNote:  true,
}

// choosesKey reports whether a value of --lock gives this key to a line.
func choosesKey(locks []string, key string) bool {
	return slices.ContainsFunc(locks, func(value string) bool {
		_, chosen := crontab.SplitLock(value)
		return chosen == key
	})
}

// findSimilar returns the keys of the server's other jobs with the same program and schedule.
func findSimilar(ctx context.Context, broker *client.Broker, job crontab.Declared, file string) ([]string, error) {
	x := &wire.Fields{Declaration: wire.Declaration{File: file, FindSimilar: true}}
	x.Version, x.Schedule, x.Zone = lockcli.RandomID(), job.Schedule, job.Zone
	answer, err := declareOne(ctx, broker, wire.Request{Op: wire.OpDeclare, Key: job.Key, Ext: x}, time.Now())
	if err != nil {
		return nil, err
	}
	return strings.Fields(answer.Similar), nil
}

func spacingFinding(entry crontab.LockedEntry, other string) crontab.Finding {
	flag := func(key string) string { return "--lock " + display.ShellWord(fmt.Sprintf("%d=%s", entry.Line, key)) }
	return crontab.Finding{
		Line:    entry.Line,
		Problem: fmt.Sprintf("the job %s has the same command with other white space, so both jobs would run", other),
		Cure: fmt.Sprintf("To share its lock, use %s. To keep a separate job, use %s.",
			flag(other), flag(entry.Key)),
		IsNote: true,
	}
}
