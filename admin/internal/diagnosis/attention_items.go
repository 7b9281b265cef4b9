package diagnosis

import (
	"time"

	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// Attention lists what is wrong now, the worst first. It has one item for each cause.
type Attention struct {
	Items []Concern
	// AllClear is set only if this node knows all locks and jobs, and Items is empty.
	AllClear string
	// Causes is nil if this node doesn't know the jobs.
	Causes *CauseCounts
}

// CauseCounts counts what is wrong with jobs, also beyond the items. It names no keys.
type CauseCounts struct {
	Incidents int // open ones, as a pager counts them
	Jobs      int // in these incidents
	Others    int // jobs with a problem, but without an incident
}

// Concern is one thing that is wrong.
type Concern struct {
	Kind   string
	Label  string      // its state in a word or two
	Severe bool        // work is not being done
	Key    string      // if it is about one key
	Lines  []Notice    // the cause, and then its effects
	Links  []PageLink  // the first leads to the cause
	Stop   *StopTarget // stopping it may end the problem
	Pause  *PauseTarget
	// Sources are kept apart from Lines, so that a support archive can remove them.
	Sources []HoldSource

	// These are only for jobs.
	Headline string        // the cause in one line
	Commands []Command     // the first shows the details
	Incident *OpenIncident // nil if no pager has it

	// These are for its row in the list of problems, if Kind, Label and Key don't say enough.
	title, where, who string
	keys, programs    []string
	run               recent.Run // the failed one that Lines describes
}

// Command is a command line, with the case in which it helps.
type Command struct {
	Text    string
	Command string
}

type PageLink struct {
	Text string
	Page string // of the console, such as "job?key=a"
}

// StopTarget is a grant, or a watched run.
type StopTarget struct {
	Key       string
	Token     string
	Client    string
	Stoppable bool
	Job       bool // the key is a job that is not paused yet
	Watched   bool
}

type PauseTarget struct {
	Key     string
	Watched bool
}

// OpenIncident is what a pager has as one incident.
type OpenIncident struct {
	ID    string    // see jobs.Group
	Since time.Time // when its first job went wrong
	Jobs  int
}

// HoldSource says which line of code has acquired a lock.
type HoldSource struct {
	Key    string
	Client string
	Source string
}
