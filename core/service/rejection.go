package service

import (
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/input"
)

// rejection returns the code and the message for a Final refusal. Only those of a job need o.
func (s *Service) rejection(c *Session, key string, o *options, why Refusal) *wire.Fields {
	x, rules := &wire.Fields{Code: why.String()}, s.spaces.of(key).rules
	switch why {
	case RefusedDenied:
		x.Message = fmt.Sprintf("client token %q is not among the clients of namespace %q: use another key or token, or ask an operator to add it", c.identity, rules.Prefix)
	case RefusedLockQuota:
		x.Code, x.Message = wire.CodeOverQuota, fmt.Sprintf("namespace %q has reached max_locks = %d: release locks, or ask an operator to raise it", rules.Prefix, rules.MaxLocks)
	case RefusedWaiterQuota:
		x.Code, x.Message = wire.CodeOverQuota, fmt.Sprintf("namespace %q has reached max_waiters = %d: try later, or ask an operator to raise it", rules.Prefix, rules.MaxWaiters)
	case RefusedZone:
		stored := "another one"
		if j := s.job(key); j != nil {
			stored = j.Zone
		}
		x.Message = fmt.Sprintf(`this machine's time zone is %s, but the job's is %s: set TZ or the zone option to that, or run "ticketing jobs reset" to change the job's`, strings.TrimSpace(o.Zone), strings.TrimSpace(stored))
	case RefusedClock:
		x.Message = s.clockMessage(key, o)
	case RefusedSchedule:
		x.Message = o.run.invalid.Error()
	case RefusedJobs:
		x.Message = fmt.Sprintf(`all %d job records are in use: remove those of former jobs with "ticketing jobs forget"`, lock.MaxJobs)
	case RefusedInMemory:
		x.Message = "this server keeps its locks in memory, so a restart would repeat the job: start it with --data-dir"
	}
	x.Message = input.Truncate(x.Message, wire.MaxMessage)
	return x
}

// clockMessage says which clock is wrong, or was.
func (s *Service) clockMessage(key string, o *options) string {
	if !s.clockIsOff(o) {
		stored := time.Unix(0, int64(s.impossibleTime(s.job(key)))).UTC().Format(time.RFC3339)
		return fmt.Sprintf(`the job's record has a time in the future, %s, so runs would be skipped until then: check the server's clock; if it is right, run "ticketing jobs reset"`, stored)
	}
	what, off := "this machine's clock", o.clock-s.wall()
	if off.Abs() <= lock.MaxSkew {
		what, off = "the scheduled start", o.Start-s.wall()
	}
	side := "ahead of"
	if off < 0 {
		side = "behind"
	}
	return fmt.Sprintf("%s is %v %s the server's clock, so the job could run in the wrong period: correct the one that is wrong", what, off.Abs().Round(time.Second), side)
}
