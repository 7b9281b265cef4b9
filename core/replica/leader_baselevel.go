package replica

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// A new cluster, and an old version's data, are below lock.BaseLevel. Their leader raises the level before it serves.
//
// Invariant: no node serves below lock.BaseLevel, or without an identity. Both come with the entry of an epoch.
//
// Invariant: that entry follows one round of requests in which every member has answered, also those without a vote.
// So the first identity knows all members, and the leader learns one that a member has already.

// absentMemberAdvice is the way out of that wait.
const absentMemberAdvice = "Start the missing node. " +
	`If it is lost for good, stop the others and run "ticketing recover" on them`

// hasBaseLevel reports whether the applied entries allow the cluster to serve.
func (r *Replica) hasBaseLevel() bool {
	return r.level() >= lock.BaseLevel && r.Identity() != lock.Identity{}
}

// isNewCluster reports whether no applied entry has begun an epoch.
func (r *Replica) isNewCluster() (isNew bool) {
	isNew = true
	r.view(func(m *lock.Machine) { isNew = m.Epoch() == 0 })
	return isNew
}

// baseLevelCommands returns the commands that the next epoch needs to reach the base level, or none if it has.
// It waits until all members answer, or until the leadership changes.
func (ri *raftInstance) baseLevelCommands() ([]lock.Command, error) {
	r := ri.r
	if r.hasBaseLevel() {
		return nil, nil
	}
	members, err := ri.awaitAllMembers()
	if err != nil {
		return nil, err
	}

	var commands []lock.Command
	if r.Identity() == (lock.Identity{}) {
		commands = append(commands, lock.Command{Kind: lock.KindLife, Lineage: ri.foundingLife(members)})
	}
	if at := r.pendingLoss(); at != 0 {
		commands = append(commands, lock.Command{Kind: lock.KindLoss, Wall: at})
	}
	return append(commands, lock.Command{Kind: lock.KindLevel, Level: r.startingLevel(members)}), nil
}

// startingLevel returns the newest level that all members support for a new cluster. Any other cluster gets the base
// level, so that it can still roll back.
func (r *Replica) startingLevel(members []answer) uint32 {
	if !r.isNewCluster() {
		return lock.BaseLevel
	}
	level := r.opts.Level
	for _, a := range members {
		level = min(level, a.status.Supports)
	}
	return level
}

// awaitAllMembers returns the answers of the other members, as soon as all of them allow the base level.
func (ri *raftInstance) awaitAllMembers() ([]answer, error) {
	defer ri.absentMembers.Store(nil)
	reminded := time.Now().Add(askGrace - askReminder)
	for {
		answers := ri.r.askAll(ri.otherMembers())
		var obstacles []string
		for _, a := range answers {
			ri.r.recordAnswer(a, 0)
			if err := ri.failOn(ri.r.learnLostIdentity(a)); err != nil {
				return nil, err
			}
			err := ri.checkPresent(a)
			if err != nil {
				obstacles = append(obstacles, fmt.Sprintf("%s: %v", a.member.ID, err))
			}
		}
		if len(obstacles) == 0 {
			return answers, nil
		}
		if !anotherVoterReachesAll(answers) { // otherwise this leader gives way
			ri.progressed()
		}

		reason := ri.r.absenceReason(obstacles)
		ri.absentMembers.Store(&reason)
		if time.Since(reminded) >= askReminder {
			reminded = time.Now()
			ri.r.log.Warn("no locks are granted until all members answer",
				"reason", reason, "advice", absentMemberAdvice)
		}
		if err := ri.pauseAsLeader(askPause); err != nil {
			return nil, err
		}
	}
}

// anotherVoterReachesAll reports whether only this node lacks a connection.
func anotherVoterReachesAll(answers []answer) bool {
	lacksAnswer := slices.ContainsFunc(answers, func(a answer) bool { return a.err != nil })
	return lacksAnswer && slices.ContainsFunc(answers, func(a answer) bool {
		return a.status.Role == Follower && len(a.status.Unreachable) == 0
	})
}

// learnLostIdentity takes the identity of a member, if the others have lost the entry with it. A second identity would
// shut that member out.
func (r *Replica) learnLostIdentity(a answer) error {
	theirs, own := a.status.Introduction, r.Introduction()
	if a.err != nil || own.Life != 0 || !theirs.continues(own) {
		return nil
	}
	return r.learnLineage(theirs.Lineage)
}

// checkPresent returns an error unless a member's answer allows the base level.
func (ri *raftInstance) checkPresent(a answer) error {
	switch {
	case a.err != nil:
		return a.err
	case a.status.Supports < lock.BaseLevel:
		return checkSupport(a.member.ID, a.status.Supports, lock.BaseLevel)
	case ri.r.Identity() == lock.Identity{} && ri.firstID(a.status.Introduction) == 0:
		return errors.New("it has not joined the cluster yet")
	}
	return nil
}

// absenceReason returns the Status.Reason of a leader that waits for members.
func (r *Replica) absenceReason(obstacles []string) string {
	subject := fmt.Sprintf("the data is not at feature level %d yet", lock.BaseLevel)
	if r.isNewCluster() {
		subject = "cluster not started yet"
	}
	return subject + ": it needs all members: " + strings.Join(obstacles, "; ")
}

// leadersAbsenceReason returns the reason of a follower whose leader waits for members, or "".
func (r *Replica) leadersAbsenceReason(leader string) string {
	p, _ := r.lastSeen(leader)
	if p.status.ReasonCode != ReasonAbsentMember || r.hasBaseLevel() {
		return ""
	}
	return p.status.Reason
}

// pauseAsLeader waits for a while in the leading loop. It returns an error if the leadership has changed.
func (ri *raftInstance) pauseAsLeader(d time.Duration) error {
	leads, before := ri.leadership.get()
	if !leads {
		return errLeadershipChanged
	}
	select {
	case <-time.After(d):
	case <-ri.leadership.changed:
	case <-ri.stop:
		return errStopped
	}
	if _, now := ri.leadership.get(); now != before {
		return errLeadershipChanged
	}
	return nil
}
