package crontab

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// lockError is the error for a line that was named, but can't be locked.
func lockError(f Finding) error {
	return fmt.Errorf("cannot lock line %d: %s", f.Line, strings.TrimSpace(f.Problem+"\n"+f.Cure))
}

// lock marks the lines that the names stand for, and drops the machine from their keys. Lines that share a key go together,
// but one with another command must be named too.
func (f *File) lock(plans []*plan, names []string, left map[*line]Finding) error {
	named := map[string][]*plan{} // by their keys without the machine
	chosen := map[string]string{} // the keys that the user has given to some of those
	for _, value := range names {
		name, key := SplitLock(value)
		found, err := f.plansNamed(name, plans, left)
		if err != nil {
			return err
		}
		shared := f.machine.withoutMachine(found[0].key)
		named[shared] = append(named[shared], found...)
		chosen[shared] = cmp.Or(key, chosen[shared])
	}

	isNamed := map[[2]string]bool{} // by the key and the work
	for shared, found := range named {
		for _, p := range found {
			isNamed[[2]string{shared, p.job.work()}] = true
		}
	}

	var locked []*plan
	for _, p := range plans {
		shared := f.machine.withoutMachine(p.key)
		if named[shared] == nil {
			continue
		}
		switch {
		case !isNamed[[2]string{shared, p.job.work()}]:
			problem := fmt.Sprintf("line %d has another command, and would share the key %s", p.number, shared)
			return lockError(*named[shared][0].finding(problem, "Give one of them another key. If they are one job, name both."))
		case p.job.isBrokenByPercent():
			return lockError(*p.percentFinding())
		case !p.isNew && p.job.call.err != nil:
			return lockError(*p.finding(p.job.call.err.Error(), ""))
		case !p.isNew && !p.job.call.hasKey():
			return lockError(*p.finding("its key is only known when it runs", "Write a key that is the same on all hosts."))
		case shared == "" || !Writable(shared):
			return lockError(*p.finding("no valid key is left without the host name", "Write a key that is the same on all hosts."))
		case chosen[shared] != "" && !isPlainKey(chosen[shared]):
			return lockError(*p.finding(fmt.Sprintf("%q can't be its key", chosen[shared]), "Use up to 128 bytes without spaces."))
		}
		p.key, p.locks = cmp.Or(chosen[shared], shared), true
		locked = append(locked, p)
	}

	for _, group := range groupBy(locked, func(p *plan) string { return p.key }) {
		lines := make([]*line, len(group))
		for i, p := range group {
			lines[i] = p.line
		}
		overlaps := f.overlaps(lines)
		if len(overlaps) > 0 {
			return lockError(overlaps[0])
		}
	}
	return nil
}

func (p *plan) hasWorkOf(other *plan) bool { return p.job.work() == other.job.work() }

// plansNamed returns the lines that a value of --lock stands for. They belong to one job.
func (f *File) plansNamed(name string, plans []*plan, left map[*line]Finding) ([]*plan, error) {
	number, err := strconv.Atoi(name)
	isNumber := err == nil
	for _, l := range f.lines {
		finding, isLeft := left[l]
		isNamed := l.number == number || !isNumber && l.job != nil && l.job.program() == name
		if isLeft && isNamed {
			if !isNumber {
				finding.Cure = strings.TrimSpace(finding.Cure + " If you mean another entry, give its line number.")
			}
			return nil, lockError(finding)
		}
	}

	var found []*plan
	var numbers []string
	isOneJob := true
	for _, p := range plans {
		shared := f.machine.withoutMachine(p.key)
		hasKey := name == p.key || name == shared
		isNamed := p.number == number || !isNumber && (hasKey || name == p.job.program())
		if !isNamed {
			continue
		}
		found, numbers = append(found, p), append(numbers, strconv.Itoa(p.number))
		isOneJob = isOneJob && shared == f.machine.withoutMachine(found[0].key) && (hasKey || p.hasWorkOf(found[0]))
	}
	switch {
	case !isOneJob:
		return nil, fmt.Errorf("--lock %s fits different jobs, in the lines %s: give the numbers of those that you mean", name, strings.Join(numbers, ", "))
	case len(found) > 0:
		return found, nil
	case isNumber:
		return nil, fmt.Errorf("--lock %d: that line has no job: count all lines of the input, as cat -n does", number)
	}
	return nil, fmt.Errorf("--lock %q: no job has that key, or that program in its key: give the number of its line, as cat -n shows it", name)
}

// program returns the name of the job's program, also if run starts it.
func (j *job) program() string { return j.innerScript().program() }

// maxCompared limits the lines of one key that are compared in pairs. The schedules of more don't fit into one job.
const maxCompared = 32

// overlaps returns a finding for each locked line that cron starts together with an earlier line of the same key.
func (f *File) overlaps(lines []*line) (findings []Finding) {
	lines = lines[:min(len(lines), maxCompared)]
	for i, l := range lines {
		for _, earlier := range lines[:i] {
			tick := commonTick(earlier.job.ticks, l.job.ticks, f.machine.Now)
			if tick.IsZero() {
				continue
			}
			problem := fmt.Sprintf("line %d has the same key, and both start on %s: with a lock, only one of them runs",
				earlier.number, tick.Format("Mon 2 Jan at 15:04"))
			findings = append(findings, *l.finding(problem, "Give them times that never coincide, remove one, or give each a key of its own."))
			break
		}
	}
	return findings
}

// SplitLock divides a value of --lock such as "3=backup" into a line's number and the key that it chooses for that line.
// Any other value is only a name.
func SplitLock(value string) (name, key string) {
	name, key, _ = strings.Cut(value, "=")
	isNumber := name != "" && strings.Trim(name, "0123456789") == ""
	if !isNumber || key == "" {
		return value, ""
	}
	return name, key
}
