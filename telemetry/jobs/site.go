package jobs

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/lock"
)

// hashedKeyEnd is the length of "-1a2b3c4d", which precedes the machine in the key of a wrapped line.
const hashedKeyEnd = 9

// Site says to which machine a watched job belongs. It is zero for a job with the lock, and for one that machines share.
type Site struct {
	Machine string
	// Line is the key without "@MACHINE". So the jobs of one crontab line on many machines have the same.
	Line string
}

// SiteOf returns the site of a job. It is the one rule for lists, incidents and --machine.
func SiteOf(j *lock.Job) Site {
	if !j.OnlyWatched {
		return Site{}
	}
	hosts := hostsOf(j)
	hasOneMachine := len(hosts) == 1 && (j.Asker(hosts[0]).Returns || len(j.Declarations) > 0) // a pod asks only once
	at := strings.LastIndexByte(j.Key, '@')
	if at > 0 && at < len(j.Key)-1 {
		line, name := j.Key[:at], j.Key[at+1:]
		i := slices.IndexFunc(hosts, func(host string) bool { return namesHost(name, host) })
		switch {
		case i >= 0:
			return Site{hosts[i], line}
		case endsWithHash(line) && hasOneMachine: // the line was wrapped under another name, as in an image
			return Site{hosts[0], line}
		case endsWithHash(line):
			return Site{name, line}
		}
	}

	if !hasOneMachine {
		return Site{}
	}
	return Site{hosts[0], j.Key}
}

// IsOwn reports whether --machine may pause or remove a job: the machine is its site, and nobody else depends on its record.
func IsOwn(j *lock.Job, machine string) bool {
	return machine != "" && SiteOf(j).Machine == machine && j.OnlyWatchedBy(machine)
}

// concerns reports whether a machine is the site of a job, has asked for it, or has declared it.
func (s *Status) concerns(machine string) bool {
	declares := func(d lock.Declaration) bool { return d.Host == machine }
	return s.Machine == machine || s.Asker(machine).Host != "" || slices.ContainsFunc(s.Declarations, declares)
}

// hostsOf returns the machines that have asked for a job, or have declared it. A retired job has only that of its last run.
func hostsOf(j *lock.Job) (hosts []string) {
	for _, a := range j.Askers {
		hosts = append(hosts, a.Host)
	}
	for _, d := range j.Declarations {
		if !slices.Contains(hosts, d.Host) {
			hosts = append(hosts, d.Host)
		}
	}
	if len(hosts) == 0 && j.Retired {
		hosts = append(hosts, lock.Holder{Name: lastRun(j).Holder}.Host())
	}
	return hosts
}

// namesHost reports whether a name is that of a host, with or without its domain. If a host's name doesn't fit into
// a key, "crontab wrap" shortens it and appends its hash.
func namesHost(name, host string) bool {
	short, _, _ := strings.Cut(host, ".")
	isPlain := strings.EqualFold(name, host) || strings.EqualFold(name, short)
	if isPlain || !endsWithHash(name) {
		return isPlain
	}
	sum := sha256.Sum256([]byte(host))
	return strings.HasSuffix(name, hex.EncodeToString(sum[:hashedKeyEnd/2]))
}

func endsWithHash(line string) bool {
	end := line[max(0, len(line)-hashedKeyEnd):]
	return len(end) == hashedKeyEnd && end[0] == '-' && strings.Trim(end[1:], "0123456789abcdef") == ""
}
