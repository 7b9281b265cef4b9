package metrics

import (
	"cmp"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/board"
)

// Jobs is the state of the clients' work, and of the webhook that reports it.
type Jobs struct {
	Records            []*lock.Job // none on a follower, whose copy can be old
	Deadlocks          int
	Delivered, Dropped uint64 // messages of the webhook

	Known     bool     // this node serves, so Records has all jobs
	Prefixes  []string // of the namespaces
	MaxKeys   int      // how many jobs may have their key in a label
	Receivers []Receiver

	Waiters service.JobWaiters

	// Evaluated is for Ticketing's own server, which keeps the states of its jobs. It replaces Records and Waiters.
	Evaluated any
}

// statuses returns the status of all jobs. The oldest are first, and get the series. So a new job takes none away,
// and every leader chooses the same.
func (st *Jobs) statuses() []*jobs.Status {
	all, isEvaluated := st.Evaluated.([]*jobs.Status)
	if isEvaluated {
		return all
	}
	return board.Of(st.Records, jobs.Leader{Waiting: st.Waiters.Keys, Since: st.Waiters.Since})
}

// Receiver has the totals of a receiver of the webhook.
type Receiver struct {
	Name                            string
	Delivered, Omitted, Undelivered uint64 // events
	Failing                         bool
}

// jobState collects the metrics of Jobs.
type jobState struct {
	collector
	metrics *Metrics

	jobs, deadlocks, known, byNamespace, alerting sendFunc
	actionable, undecided, incidents              sendFunc
	state, success, duration, running, without    sendFunc
	messages, events, failing                     sendFunc
}

func newJobState(m *Metrics) *jobState {
	s := &jobState{metrics: m}
	s.jobs = s.gauge("ticketing_jobs", "Number of jobs in each state. Followers report 0.", "state")
	s.deadlocks = s.gauge("ticketing_deadlocks",
		"Number of deadlocks, in which clients wait for each other's locks. At most 16 are counted.")
	s.known = s.gauge("ticketing_jobs_known",
		"1 if this node is the one that grants locks, and therefore has complete job metrics, otherwise 0.")
	s.byNamespace = s.gauge("ticketing_namespace_jobs",
		"Number of jobs in each state, by namespace. Only the leader reports it.", "prefix", "state")
	s.alerting = s.gauge("ticketing_jobs_alerting",
		"Number of jobs that are in a problem state, such as failing or late. Absent if there are none.",
		"prefix", "key", "state")
	s.actionable = s.gauge("ticketing_jobs_actionable",
		"Number of jobs that need a person's attention, labeled with the job's state when its problem began. Absent if there are none.",
		"prefix", "key", "state")
	s.undecided = s.gauge("ticketing_jobs_undecided",
		"Number of jobs whose result is still pending, for example during a retry. Only the leader reports it.", "prefix", "key")
	s.incidents = s.gauge("ticketing_job_incidents",
		"Number of jobs with an open incident, labeled with the job's state when its problem began. Only the leader reports it.",
		"prefix", "key", "state", "machine", "line")

	s.state = s.gauge("ticketing_job_state", "Always 1, labeled with a job's current state.", "prefix", "key", "state")
	s.success = s.gauge("ticketing_job_last_success_timestamp_seconds",
		"Unix time at which a job's last successful run ended. Absent if it has never succeeded.", "prefix", "key")
	s.duration = s.gauge("ticketing_job_last_success_duration_seconds",
		"Duration of a job's last successful run, in seconds. Absent if it has never succeeded.", "prefix", "key")
	s.running = s.gauge("ticketing_job_running_seconds",
		"Time for which a job's oldest current run has been going, in seconds, or 0 if it isn't running.", "prefix", "key")
	s.without = s.gauge("ticketing_jobs_without_series",
		"Number of jobs that have no series of their own because metrics.max_job_keys is too low.")

	s.messages = s.counter("ticketing_webhook_messages_total", "Total number of notification messages, by outcome.", "outcome")
	s.events = s.counter("ticketing_webhook_events_total",
		"Total number of events to be reported to a receiver, by outcome.", "receiver", "outcome")
	s.failing = s.gauge("ticketing_webhook_failing", "1 if the last attempt to notify a receiver failed, otherwise 0.", "receiver")
	return s
}

// Collect implements prometheus.Collector.
func (s *jobState) Collect(ch chan<- prometheus.Metric) {
	var st Jobs
	if read := s.metrics.sources.Load().Jobs; read != nil {
		st = read()
	}
	s.collectWebhook(ch, &st)
	knowsLocks := s.metrics.knowsLocks()
	s.known(ch, boolValue(st.Known && knowsLocks))
	if !knowsLocks {
		return
	}

	all := st.statuses()
	for state, n := range jobs.Count(all) {
		s.jobs(ch, float64(n), string(state))
	}
	s.deadlocks(ch, float64(st.Deadlocks))
	if !st.Known {
		return
	}

	s.collectNamespaces(ch, &st, all)
	s.collectAlerting(ch, &st, all)
	s.collectVerdicts(ch, &st, all)
	s.collectIncidents(ch, &st, all)
	s.collectEachJob(ch, &st, all)
}

func (s *jobState) collectWebhook(ch chan<- prometheus.Metric, st *Jobs) {
	s.messages(ch, float64(st.Delivered), "delivered")
	s.messages(ch, float64(st.Dropped), "dropped")
	for _, r := range st.Receivers {
		s.events(ch, float64(r.Delivered), r.Name, "delivered")
		s.events(ch, float64(r.Omitted), r.Name, "omitted")
		s.events(ch, float64(r.Undelivered), r.Name, "undelivered")
		s.failing(ch, boolValue(r.Failing), r.Name)
	}
}

// prefixLabel returns the label of a job's namespace. It is "*" outside of all namespaces.
func (st *Jobs) prefixLabel(j *jobs.Status) string {
	prefix, _ := scope.NamespaceOf(st.Prefixes, j.Key)
	return prefix + "*"
}

func (s *jobState) collectNamespaces(ch chan<- prometheus.Metric, st *Jobs, all []*jobs.Status) {
	members := map[string][]*jobs.Status{"": all}
	if len(st.Prefixes) > 0 {
		members[""] = nil
		for _, prefix := range st.Prefixes {
			members[prefix] = nil
		}
		for _, j := range all {
			prefix, _ := scope.NamespaceOf(st.Prefixes, j.Key)
			members[prefix] = append(members[prefix], j)
		}
	}
	for prefix, list := range members {
		for state, n := range jobs.Count(list) {
			s.byNamespace(ch, float64(n), prefix+"*", string(state))
		}
	}
}

// jobSeries has the labels of a series about jobs.
type jobSeries struct {
	prefix, key string
	state       jobs.State
}

// collectAlerting names up to MaxKeys of the jobs that raise an alert, whether or not they have other series.
// It counts the rest by namespace, with an empty key.
func (s *jobState) collectAlerting(ch chan<- prometheus.Metric, st *Jobs, all []*jobs.Status) {
	counts, named := map[jobSeries]int{}, 0
	for _, j := range all {
		state, slow := j.Problem, j.Slow
		if state == "" && !slow {
			continue
		}
		prefix, key := st.prefixLabel(j), ""
		if named < st.MaxKeys {
			key = jobs.Label(j.Key)
			named++
		}
		if state != "" {
			counts[jobSeries{prefix, key, state}]++
		}
		if slow {
			counts[jobSeries{prefix, key, jobs.Slow}]++
		}
	}
	for one, n := range counts {
		s.alerting(ch, float64(n), one.prefix, one.key, string(one.state))
	}
}

// collectVerdicts names up to MaxKeys jobs, like collectAlerting. A job keeps its key while it is undecided, so that the rules
// can keep its alert. One series of undecided jobs always exists, so that a query finds the metric.
func (s *jobState) collectVerdicts(ch chan<- prometheus.Metric, st *Jobs, all []*jobs.Status) {
	actionable, undecided, named := map[jobSeries]int{}, map[jobSeries]int{{prefix: "*"}: 0}, 0
	for _, j := range all {
		v := &j.Verdict
		if !v.MustAct() && !v.Undecided {
			continue
		}
		one := jobSeries{prefix: st.prefixLabel(j), state: v.Cause}
		if named < st.MaxKeys {
			one.key = jobs.Label(j.Key)
			named++
		}
		if v.MustAct() {
			actionable[one]++
		} else {
			undecided[one]++
		}
	}
	for one, n := range actionable {
		s.actionable(ch, float64(n), one.prefix, one.key, string(one.state))
	}
	for one, n := range undecided {
		s.undecided(ch, float64(n), one.prefix, one.key)
	}
}

// collectIncidents names up to MaxKeys jobs, with their machine and line, and counts the rest by namespace.
// One series always exists: the rules tell a server that has just started by its absence.
func (s *jobState) collectIncidents(ch chan<- prometheus.Metric, st *Jobs, all []*jobs.Status) {
	type series struct {
		jobSeries
		jobs.Site
	}
	counts := map[series]int{{jobSeries: jobSeries{prefix: "*"}}: 0}
	for i, j := range inOrderOfNaming(all) {
		one := series{jobSeries: jobSeries{prefix: st.prefixLabel(j), state: j.Incident.Cause}}
		if i < st.MaxKeys {
			one.key, one.Site = jobs.Label(j.Key), j.Site
		}
		counts[one]++
	}
	for one, n := range counts {
		s.incidents(ch, float64(n), one.prefix, one.key, string(one.state), jobs.Label(one.Machine), jobs.Label(one.Line))
	}
}

// inOrderOfNaming returns the jobs with an open incident: locked jobs, then watched jobs by the size of their group. So a line
// that fails everywhere takes no key from another cause. Among equals, the older incident keeps its key.
func inOrderOfNaming(all []*jobs.Status) (open []*jobs.Status) {
	watched := map[string]int{} // by the ID of their group; a locked job is alone, and so has 0
	for _, j := range all {
		if j.Incident == nil {
			continue
		}
		open = append(open, j)
		if j.OnlyWatched {
			watched[j.Incident.Group.ID]++
		}
	}
	slices.SortStableFunc(open, func(x, y *jobs.Status) int {
		a, b := x.Incident, y.Incident
		return cmp.Or(cmp.Compare(watched[a.Group.ID], watched[b.Group.ID]), cmp.Compare(a.Start, b.Start))
	})
	return open
}

func (s *jobState) collectEachJob(ch chan<- prometheus.Metric, st *Jobs, all []*jobs.Status) {
	now := time.Now()
	named := min(len(all), st.MaxKeys)
	s.without(ch, float64(len(all)-named))
	for _, j := range all[:named] {
		prefix, key := st.prefixLabel(j), jobs.Label(j.Key)
		s.state(ch, 1, prefix, key, string(j.State))
		if last := &j.LastSuccess; last.Token != 0 {
			s.success(ch, last.End.Seconds(), prefix, key)
			s.duration(ch, (last.End - last.Start).Seconds(), prefix, key)
		}
		var age time.Duration
		for _, run := range j.Current() {
			age = max(age, now.Sub(jobs.Time(run.Start)))
		}
		s.running(ch, age.Seconds(), prefix, key)
	}
}
