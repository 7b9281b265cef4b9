package service

import (
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// lateFields says that a release has only recorded the result of its run.
var lateFields = &wire.Fields{Code: wire.CodeLate}

// countsIfLate reports whether the report of a release must be recorded even if the lease has expired: its command
// succeeded, and the work ended within the lease.
func (x *tokenTerms) countsIfLate() bool {
	succeeded := x.report.Ending.Success() || x.report.Leftover()&lock.StoppedChildren != 0
	return succeeded && x.inTime && x.idle > 0
}

// releasedFields returns the fields that confirm a release which has found its grant ended, and its report recorded.
func (t *table) releasedFields(r *tokenRequest) *wire.Fields {
	run, _ := t.job(r.key).EndedRun(r.token)
	if run.Late {
		return lateFields
	}
	return noFields
}

// noteLateBar remembers a command of the entry that is being sealed, if it can bar a takeover without ending a grant.
func (f *flight) noteLateBar(cmd *lock.Command) {
	if cmd.Kind == lock.KindFinishInTime && cmd.Report.Leftover() != 0 {
		f.lateBars = append(f.lateBars, cmd.Key)
	}
}

// mayBarLate reports whether the grants of a key must wait for the next entry, because of such a command.
func (f *flight) mayBarLate(key string) bool { return slices.Contains(f.lateBars, key) }
