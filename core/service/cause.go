package service

import (
	"cmp"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// CauseKind says what explains more than half of a wait. The history stores these names.
type CauseKind string

// The kinds of causes.
const (
	CauseHolder   CauseKind = "holder" // one grant
	CauseQueue    CauseKind = "queue"  // several grants, and the hand-overs between them
	CauseCooldown CauseKind = "cooldown"
	CausePause    CauseKind = "pause"
	CauseNoLeader CauseKind = "no_leader"
	CauseCommit   CauseKind = "commit" // the server was writing to its log
	CauseMixed    CauseKind = "mixed"  // nothing does
)

// WaitCause is why an acquire waited, in all attempts of its claim. The ledger of the contention profile decides it,
// and all views show that result. It is zero without a wait, and without Config.Profile.
type WaitCause struct {
	Kind     CauseKind
	Explains time.Duration // its part of the wait; 0 for CauseMixed

	// The grant of CauseHolder, or the one before the cooldown.
	Token  uint64
	Holder lock.Holder
	Held   time.Duration // only for CauseHolder: until its end, or until now

	Slots uint32 // only for CauseQueue: those of a semaphore, if all were in use

	// Writer is the name or address of the exclusive waiter that kept this one from joining the holders, or "".
	Writer string
}

// String returns a clause that can follow "because".
func (c WaitCause) String() string {
	switch {
	case c.Writer == "":
		return c.withoutWriter()
	case c.Kind == CauseHolder:
		return c.withoutWriter() + ", and the writer " + c.Writer + " was queued ahead"
	}
	return "other clients held the lock, and the writer " + c.Writer + " was queued ahead"
}

func (c WaitCause) withoutWriter() string {
	who := cmp.Or(c.Holder.Name, c.Holder.Addr)
	switch c.Kind {
	case CauseHolder:
		return cmp.Or(who, "another client") + " held the lock"
	case CauseQueue:
		if c.Slots > 0 {
			return fmt.Sprintf("all %d slots were in use", c.Slots)
		}
		return "several other holds came first"
	case CauseCommit:
		return "the server was writing to its log"
	case CauseCooldown:
		if who == "" {
			return "the key was cooling down"
		}
		return "the key was cooling down after " + who
	case CausePause:
		return "an admin had paused the job"
	case CauseNoLeader:
		return "no server was granting locks"
	case CauseMixed:
		return "several things came together, and no single cause explains half of the wait"
	}
	return "something happened that this server did not see"
}
