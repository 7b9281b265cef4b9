// Package rollouts tells from the clients' names when new hosts have replaced those of a program. The charts and the
// diagnosis both use it. All times are Unix times in milliseconds.
package rollouts

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// maxPrograms limits the programs of a Finder.
	maxPrograms = 512
	// maxInstances limits the instances of a program. One that has more is a job, or replaces its workers all the time.
	maxInstances = 1024
	// rolloutPause is the longest time between two steps of a rollout.
	rolloutPause = 90 * units.SecondMillis
	// minLifetime is how long an instance must have run to be long-running.
	minLifetime = units.MinuteMillis
	// leastBuckets is in how many steps it must have been seen.
	leastBuckets = 3
	// goneFactor is how many of its usual pauses an instance must be silent to count as gone.
	goneFactor = 4
	// A program is a job or recycles its workers if it is replaced regularRollouts times at intervals within regularFactor.
	regularRollouts = 4
	regularFactor   = 1.2
)

var (
	// cronJobPod matches the name of a pod that has its scheduled time, in minutes since 1970.
	cronJobPod = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`-[23][0-9]{7}-[0-9a-z]{5}$`) })
	// deploymentPod matches the name of a pod that has the hash of its ReplicaSet.
	deploymentPod = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(.+-[0-9a-f]{8,10})-[0-9a-z]{5}$`)
	})
)

// Rollout is the moment at which new hosts began to replace those of a long-running program.
type Rollout struct {
	At      units.Millis `json:"at"`
	Program string       `json:"program"`
	Client  string       `json:"client"` // the first new one
}

// instance is what a rollout replaces: all pods of a ReplicaSet, or else one host.
type instance struct {
	units.Span
	client       string // its first
	buckets      int64  // in which it was seen
	isReplicaSet bool
}

func (in *instance) isLongRunning() bool {
	return in.Length() >= minLifetime && in.buckets >= leastBuckets
}

// wasGoneAt reports whether the instance had been silent for unusually long at a time.
func (in *instance) wasGoneAt(t units.Millis) bool {
	return t-in.To >= goneFactor*in.Length()/units.Millis(in.buckets)
}

// fleet has the instances of a program.
type fleet struct {
	instances []*instance          // in the order of their appearance
	latest    map[string]*instance // by name
	names     map[string]string    // of each host's instance; "" for a job
}

// see notes that a client was active. Calls must come in the order of time.
func (f *fleet) see(client string, during units.Span) {
	host, _, _ := strings.Cut(client, " ")
	name := f.nameOf(host)
	if name == "" || len(f.instances) >= maxInstances {
		return
	}
	in := f.latest[name]
	if in == nil || f.isRollback(in, during.From) {
		in = &instance{Span: during, client: client, buckets: 1, isReplicaSet: name != host}
		f.latest[name] = in
		f.instances = append(f.instances, in)
	}
	if during.To > in.To {
		in.To = during.To
		in.buckets++
	}
}

func (f *fleet) nameOf(host string) string {
	if name, known := f.names[host]; known {
		return name
	}
	if f.names == nil || len(f.names) >= maxInstances {
		f.names = map[string]string{}
	}
	name := host
	if cronJobPod().MatchString(host) {
		name = ""
	} else if parts := deploymentPod().FindStringSubmatch(host); parts != nil {
		name = parts[1]
	}
	f.names[host] = name
	return name
}

// isRollback reports whether a ReplicaSet returns after another one has replaced it.
func (f *fleet) isRollback(in *instance, at units.Millis) bool {
	newest := f.instances[len(f.instances)-1]
	wasReplaced := newest != in && newest.From >= in.From+minLifetime
	return in.isReplicaSet && wasReplaced && at-in.To >= minLifetime && in.wasGoneAt(at)
}

// Finder finds the rollouts of some programs. Its zero value is ready for use.
type Finder struct{ programs map[string]*fleet }

// See notes that a client was active in a step. Calls must come in the order of time.
func (w *Finder) See(program, client string, from, to units.Millis) {
	if w.programs == nil {
		w.programs = map[string]*fleet{}
	}
	if w.programs[program] == nil && len(w.programs) < maxPrograms {
		w.programs[program] = &fleet{latest: map[string]*instance{}}
	}
	if f := w.programs[program]; f != nil && program != "" {
		f.see(client, units.Span{From: from, To: to})
	}
}

// Rollouts returns the rollouts, the oldest first.
func (w *Finder) Rollouts() []Rollout {
	all := []Rollout{}
	for program, p := range w.programs {
		for _, in := range p.replacements() {
			all = append(all, Rollout{in.From, program, in.client})
		}
	}
	slices.SortFunc(all, func(a, b Rollout) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Program, b.Program)) })
	return all
}

// replacements returns the first new instance of each rollout.
func (f *fleet) replacements() (firsts []*instance) {
	if len(f.instances) >= maxInstances {
		return nil
	}
	for first := 0; first < len(f.instances); {
		end := first + 1
		pause := rolloutPause
		if first == 0 { // the program's start is not a rollout, so it must not hide one
			pause = minLifetime
		}
		for end < len(f.instances) && f.instances[end].From-f.instances[end-1].From <= pause {
			end++
		}
		if replaces(f.instances[first:end], f.instances[:first]) {
			firsts = append(firsts, f.instances[first])
		}
		first = end
	}
	if isRegular(firsts) && !firsts[0].isReplicaSet {
		return nil
	}
	return firsts
}

// replaces reports whether instances that appeared together are a rollout. A new ReplicaSet must follow a long-running one.
// New hosts must have outlived all the long-running ones, or several that make up half of them,
// because two services can share a program's name.
func replaces(wave, earlier []*instance) bool {
	first := wave[0]
	if first.isReplicaSet {
		return slices.ContainsFunc(earlier, func(in *instance) bool { return in.isLongRunning() && !in.wasGoneAt(first.From-rolloutPause) })
	}
	end := wave[len(wave)-1].From + rolloutPause
	running, gone := 0, 0
	for _, in := range earlier {
		if !in.isLongRunning() || in.wasGoneAt(first.From) {
			continue
		}
		running++
		if in.To <= end && in.wasGoneAt(first.To) {
			gone++
		}
	}
	return gone > 0 && gone == running || gone > 1 && 2*gone >= running
}

func isRegular(firsts []*instance) bool {
	if len(firsts) < regularRollouts {
		return false
	}
	interval := func(i int) float64 { return float64(firsts[i].From - firsts[i-1].From) }
	for i := 2; i < len(firsts); i++ {
		if max(interval(i), interval(1)) >= regularFactor*min(interval(i), interval(1)) {
			return false
		}
	}
	return true
}
