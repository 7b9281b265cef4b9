package api

import "time"

// attention lists what is wrong now, the worst first. It has one item for each cause.
type attention struct {
	Items []concern `json:"items"`
	// AllClear is set only if this node knows all locks and jobs, and Items is empty.
	AllClear string `json:"all_clear,omitempty"`
	// Causes is nil if this node doesn't know the jobs.
	Causes *causeCounts `json:"causes,omitempty"`
}

// causeCounts counts what is wrong with jobs, also beyond the items. It names no keys.
type causeCounts struct {
	Incidents int `json:"incidents"` // open ones, as a pager counts them
	Jobs      int `json:"jobs"`      // in these incidents
	Others    int `json:"others"`    // jobs with a problem, but without an incident
}

// concern is one thing that is wrong.
type concern struct {
	Kind   string       `json:"kind"`
	Label  string       `json:"label"`            // its state in a word or two
	Severe bool         `json:"severe,omitempty"` // work is not being done
	Key    string       `json:"key,omitempty"`    // if it is about one key
	Lines  []Notice     `json:"lines"`            // the cause, and then its effects
	Links  []pageLink   `json:"links,omitempty"`  // the first leads to the cause
	Stop   *stopTarget  `json:"stop,omitempty"`   // stopping it may end the problem
	Pause  *pauseTarget `json:"pause,omitempty"`
	// Sources are kept apart from Lines, so that a support archive can remove them.
	Sources []holdSource `json:"sources,omitempty"`

	// These are only for jobs.
	Headline string        `json:"headline,omitempty"` // the cause in one line
	Commands []command     `json:"commands,omitempty"` // the first shows the details
	Incident *openIncident `json:"incident,omitempty"` // nil if no pager has it
}

// command is a command line, with the case in which it helps.
type command struct {
	Text    string `json:"text"`
	Command string `json:"command"`
}

type pageLink struct {
	Text string `json:"text"`
	Page string `json:"page"` // of the console, such as "job?key=a"
}

// stopTarget is a grant, or a watched run.
type stopTarget struct {
	Key       string `json:"key"`
	Token     string `json:"token"`
	Client    string `json:"client"`
	Stoppable bool   `json:"stoppable,omitempty"`
	Job       bool   `json:"job,omitempty"` // the key is a job that is not paused yet
	Watched   bool   `json:"watched,omitempty"`
}

type pauseTarget struct {
	Key     string `json:"key"`
	Watched bool   `json:"watched,omitempty"`
}

// openIncident is what a pager has as one incident.
type openIncident struct {
	ID    string    `json:"id"`    // see jobs.Group
	Since time.Time `json:"since"` // when its first job went wrong
	Jobs  int       `json:"jobs"`
}

// holdSource says which line of code has acquired a lock.
type holdSource struct {
	Key    string `json:"key"`
	Client string `json:"client"`
	Source string `json:"source"`
}
