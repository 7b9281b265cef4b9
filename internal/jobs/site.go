package jobs

import (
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
	at := strings.LastIndexByte(j.Key, '@')
	if at > 0 && at < len(j.Key)-1 {
		line, name := j.Key[:at], j.Key[at+1:]
		i := slices.IndexFunc(hosts, func(host string) bool { return namesHost(name, host) })
		switch {
		case i >= 0:
			return Site{hosts[i], line}
		case endsWithHash(line): // the machine was renamed, or its name doesn't fit into a key
			return Site{name, line}
		}
	}

	if len(hosts) != 1 {
		return Site{}
	}
	isPod := !j.Asker(hosts[0]).Returns && len(j.Declarations) == 0
	if isPod {
		return Site{}
	}
	return Site{hosts[0], j.Key}
}

// hostsOf returns the machines that have asked for a job, or have declared it.
func hostsOf(j *lock.Job) (hosts []string) {
	for _, a := range j.Askers {
		hosts = append(hosts, a.Host)
	}
	for _, d := range j.Declarations {
		if !slices.Contains(hosts, d.Host) {
			hosts = append(hosts, d.Host)
		}
	}
	return hosts
}

// namesHost reports whether a name is that of a host, with or without its domain.
func namesHost(name, host string) bool {
	short, _, _ := strings.Cut(host, ".")
	return strings.EqualFold(name, host) || strings.EqualFold(name, short)
}

func endsWithHash(line string) bool {
	end := line[max(0, len(line)-hashedKeyEnd):]
	return len(end) == hashedKeyEnd && end[0] == '-' && strings.Trim(end[1:], "0123456789abcdef") == ""
}
