package api

import (
	"crypto/rand"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/admin/internal/judge"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// areas are the groups of routes. Each has its own dependencies and caches, and names the other areas that it uses.
type areas struct {
	locks   *lockRoutes
	jobs    *jobRoutes
	history *historyRoutes
	search  *searchRoutes
	cluster *clusterRoutes
	config  *configRoutes
	status  *statusRoutes
}

// lockRoutes show and release keys, waiters and clients.
type lockRoutes struct {
	*Common
	*LockConfig
	helpers
	run     string          // random for each start of the server; part of the ids from idOf
	stop    <-chan struct{} // closed to end the event streams
	counted usageCache
}

// jobRoutes show and control jobs and their runs.
type jobRoutes struct {
	*Common
	helpers
	jobPages jobs.Pager
}

// historyRoutes show what has happened: events, contention, traces and the audit log.
type historyRoutes struct {
	*Common
	*HistoryConfig
	helpers
	judge *judge.Judge
}

// searchRoutes find keys, jobs, clients and traces by a text.
type searchRoutes struct {
	*Common
	helpers
	locks    *lockRoutes
	history  *historyRoutes
	released recentKeysCache
}

// clusterRoutes show and change the members, and save and restore backups.
type clusterRoutes struct {
	*Common
	*ClusterConfig
	helpers
}

// configRoutes show and change settings, bundles and the appliance.
type configRoutes struct {
	*Common
	*SettingsConfig
	helpers
	run     string // the same as in lockRoutes
	started time.Time
}

// statusRoutes say what is wrong: the health, the overview and the problems.
type statusRoutes struct {
	*Common
	*StatusConfig
	helpers
	locks    *lockRoutes
	history  *historyRoutes
	cluster  *clusterRoutes
	judge    *judge.Judge
	started  time.Time
	reviewed reviewCache
}

// helpers are shared by all areas.
type helpers struct {
	permits *permits
	reader  *reader
	actions *actions
}

// permits decides which keys a user may see and change.
type permits struct{ *Common }

// reader reads the locks and jobs for more than one area.
type reader struct{ *Common }

// actions carries out actions, and writes them to the audit log.
type actions struct {
	*Common
	permits      *permits
	auditFailure atomic.Pointer[error] // nil if the last write to the audit log has succeeded
}

// newAreas connects the areas. Their event streams end when stop is closed.
func newAreas(c *Config, stop <-chan struct{}) areas {
	common := &c.Common
	h := helpers{permits: &permits{common}, reader: &reader{common}}
	h.actions = &actions{Common: common, permits: h.permits}
	sources := &problemSources{common, h}
	problemJudge := sources.newJudge()
	run := rand.Text()[:runLetters]
	started := time.Now()

	var a areas
	a.locks = &lockRoutes{Common: common, LockConfig: &c.LockConfig, helpers: h, run: run, stop: stop}
	a.jobs = &jobRoutes{Common: common, helpers: h}
	a.history = &historyRoutes{Common: common, HistoryConfig: &c.HistoryConfig, helpers: h, judge: problemJudge}
	a.search = &searchRoutes{Common: common, helpers: h, locks: a.locks, history: a.history}
	a.cluster = &clusterRoutes{Common: common, ClusterConfig: &c.ClusterConfig, helpers: h}
	a.config = &configRoutes{Common: common, SettingsConfig: &c.SettingsConfig, helpers: h, run: run, started: started}
	a.status = &statusRoutes{
		Common: common, StatusConfig: &c.StatusConfig, helpers: h,
		locks: a.locks, history: a.history, cluster: a.cluster, judge: problemJudge, started: started,
	}
	return a
}
