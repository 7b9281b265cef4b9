package contention

import (
	"unique"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
)

// Program is a client without its process ID. Comparing two takes one instruction. The zero Program means "other".
type Program struct{ handle unique.Handle[string] }

// ProgramOf returns the program of a client.
func ProgramOf(h lock.Holder) Program {
	return Program{unique.Make(grouping.Client(h))}
}

func (p Program) name() string {
	if p == (Program{}) {
		return ""
	}
	return p.handle.Value()
}

// allCopies returns the name that all copies of the client share.
func (p Program) allCopies() Program {
	if p == (Program{}) {
		return p
	}
	return Program{unique.Make(grouping.Program(p.name()))}
}
