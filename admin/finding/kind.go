package finding

import (
	"cmp"
	"slices"
	"time"
)

// Kind is one row of the table, which the files kinds_*.go make up.
type Kind struct {
	Name  string // pagers identify incidents by it, so it never changes
	Code  string // the released Notice.Kind, or ""
	Group string // the released kind of its item and its row; by default "problem" or "warning"
	About About
	Role  Role
	Words

	Level         Level
	Notifies      bool
	HeldFor       time.Duration // how long planned work may cause it
	AllowsRestart bool          // "status --can-restart" tolerates it, as it does every level below Degraded
	Severe        bool          // work isn't being done
	Neutral       bool          // it harms nobody
}

// Level says where the health lists a kind, and so decides the exit code of "ticketing status".
type Level int

// The levels. Only the last three change the health's state.
const (
	Listed      Level = iota // it isn't in the health
	Advisory                 // it fails nothing, because any client can cause it, or only time ends it
	Incident                 // it fails status --strict, and the health only counts it
	Warning                  // it fails status --strict
	Deadlocked               // it fails status --strict, although the state is degraded
	Degraded                 // it fails status
	Unavailable              // it fails status, and no locks are granted
)

// About is the type of a subject. It decides which episodes appear under a finding.
type About int

// The types of subjects.
const (
	OfServer    About = iota // no episodes
	OfCluster                // no episodes; it shares one item with the findings OfMember
	OfMember                 // the node's absence
	OfLimit                  // its rejections
	OfNamespace              // the rejections by its quotas
	OfWaits                  // the waits for the keys
	OfCycle                  // the waits for the keys that a deadlock has caused
	OfJob                    // its failed, missed and lost runs
	OfJobs                   // the same for a group with one incident
)

// Role says what a finding adds to a row that has episodes.
type Role int

// The roles.
const (
	Leads   Role = iota // its title and its sentence
	Titles              // its title, because the episodes know the cause better
	Joins               // only that the row is current
	Remarks             // not even that, because it outlasts the harm
)

// Words are the texts of a kind. {name} stands for a fact, and Advice has its commands in backticks or quotes.
type Words struct {
	Title  string
	Label  string // the state in a word or two; by default the kind's Group
	Topic  string // the section of the manual
	Prefix string // of the message, where no title comes before it
	Says   string // one sentence, without a capital letter or a full stop
	Advice string
}

// Or returns the words, completed with those of a more general case.
func (w Words) Or(usual Words) Words {
	return Words{
		cmp.Or(w.Title, usual.Title), cmp.Or(w.Label, usual.Label), cmp.Or(w.Topic, usual.Topic),
		cmp.Or(w.Prefix, usual.Prefix), cmp.Or(w.Says, usual.Says), cmp.Or(w.Advice, usual.Advice),
	}
}

var table []*Kind

// Kinds returns the whole table.
func Kinds() []*Kind { return slices.Clone(table) }

func add(k Kind) *Kind {
	group := "warning"
	if k.Level >= Degraded {
		group = "problem"
	}
	k.Group = cmp.Or(k.Group, group)
	table = append(table, &k)
	return &k
}

// effect returns a kind that only follows another finding, and adds a sentence to it.
func effect(says string) *Kind { return add(Kind{Words: Words{Says: says}}) }
