// Package explain maps each job state and each kind of problem to the section of the manual that explains it.
//
// The console and the notifications link to a topic name instead of a section, and the node that receives the request looks up
// the current section. So a link still works after its section has moved, even if it comes from an old message or from a node
// with another version. For that reason, never rename a topic.
package explain

import "strings"

// Path is the path of a topic in the console, before its name.
const Path = "manual/topic/"

// The topics other than the states of jobs.
const (
	Admission     = "admission"
	Apply         = "apply"
	Backups       = "backups"
	Bundle        = "bundle"
	Certificates  = "certificates"
	Clock         = "clock"
	Collector     = "collector"
	Connections   = "connections"
	Credentials   = "credentials"
	Deadlock      = "deadlock"
	DiskSpace     = "disk-space"
	Displaced     = "displaced"
	Diverged      = "diverged"
	FirstStart    = "first-start"
	GracePeriod   = "grace-period"
	Incidents     = "incidents"
	JobStates     = "job-states"
	LostGrants    = "lost-grants"
	LostRecords   = "lost-records"
	NodeBehind    = "node-behind"
	NodeDown      = "node-down"
	NoLeader      = "no-leader"
	Notifications = "notifications"
	OutOfService  = "out-of-service"
	Overlap       = "overlap"
	PowerCut      = "power-cut"
	Problems      = "problems"
	Queue         = "queue"
	Quorum        = "quorum"
	Quota         = "quota"
	Reach         = "reach"
	Refusals      = "refusals"
	Reload        = "reload"
	Restart       = "restart"
	Rules         = "rules"
	SignIn        = "sign-in"
	Stranger      = "stranger"
	StuckLock     = "stuck-lock"
	TokensAhead   = "tokens-ahead"
	Undone        = "undone"
	Update        = "update"
	Victims       = "victims"
)

const (
	cures   = "docs/operate/troubleshooting.md"
	jobs    = "docs/jobs/watching-jobs.md"
	operate = "docs/operate/operate-a-cluster.md"
	runbook = "dashboards/RUNBOOK.md"
)

// Sections has the file and the anchor for each topic. It is an array, so that it costs nothing at the start.
var Sections = [...]struct{ Topic, Section string }{
	{Admission, runbook + "#ticketingadmissionlimitreached"},
	{Apply, cures + "#apply-refuses-or-stops"},
	{Backups, runbook + "#ticketingbackupmissing"},
	{Bundle, operate + "#when-a-node-misses-a-change"},
	{Certificates, operate + "#renew-certificates"},
	{Clock, "docs/operate/appliance.md#check-on-it-and-download-backups"},
	{Collector, "docs/observe/monitoring.md#send-traces-to-a-collector"},
	{Connections, cures + "#connection-limit-reached"},
	{Credentials, runbook + "#ticketingcredentialsdiffer"},
	{Deadlock, runbook + "#ticketingdeadlock"},
	{DiskSpace, runbook + "#ticketingdiskspacelow"},
	{Displaced, cures + "#the-data-directory-was-deleted"},
	{Diverged, runbook + "#ticketingstatediverged"},
	{FirstStart, cures + "#a-new-cluster-doesnt-start"},
	{GracePeriod, operate + "#back-up-and-restore"},
	{Incidents, jobs + "#when-somebody-must-act"},
	{JobStates, jobs + "#job-states"},
	{LostGrants, cures + "#lost-grants"},
	{LostRecords, operate + "#undo-a-loss-of-data"},
	{NodeBehind, runbook + "#ticketingfollowerlagging"},
	{NodeDown, operate + "#replace-a-node"},
	{NoLeader, cures + "#no-leader-no_leader-not_active"},
	{Notifications, cures + "#i-got-no-notification"},
	{OutOfService, cures + "#out-of-service"},
	{Overlap, "docs/observe/console.md#check-whether-work-overlapped"},
	{PowerCut, cures + "#after-a-power-cut"},
	{Problems, cures},
	{Queue, cures + "#why-did-this-job-wait"},
	{Quorum, runbook + "#ticketingquorumatrisk"},
	{Quota, "docs/operate/namespaces.md#choose-quotas"},
	{Reach, cures + "#a-node-cant-reach-another"},
	{Refusals, runbook + "#ticketinglimitrefuseswork"},
	{Reload, "docs/reference/COMMANDS.md#reload"},
	{Restart, operate + "#restart-the-nodes"},
	{Rules, "docs/operate/namespaces.md#rules"},
	{SignIn, cures + "#the-console-asks-me-to-sign-in"},
	{Stranger, cures + "#a-node-is-refused"},
	{StuckLock, runbook + "#ticketinglockstuck"},
	{TokensAhead, cures + "#fencing-tokens-are-ahead-of-the-clock"},
	{Undone, cures + "#a-restore-was-undone"},
	{Update, "docs/operate/appliance.md#update-it"},
	{Victims, "docs/observe/console.md#victims-of-an-outage"},
}

const statePrefix = "state-"

// State returns the topic for the state of a job.
func State(state string) string { return statePrefix + state }

// Section returns the file and the anchor for a topic. One of a newer version gets the page for all problems.
func Section(topic string) string {
	for _, s := range Sections {
		if s.Topic == topic {
			return s.Section
		}
	}
	state, isState := strings.CutPrefix(topic, statePrefix)
	if isState {
		return jobs + "#" + strings.ReplaceAll(state, "_", "-")
	}
	return cures
}
