// Package legacy lists the names that the preview version (commit 98929e1) used and that later versions changed. The old names
// keep working as undocumented aliases. Each package that accepts them does so in a file named legacy.go.
package legacy

import "strings"

// Alias is an old name with the current one.
type Alias struct{ Old, New string }

// Keys are the renamed keys of the server's configuration.
var Keys = []Alias{
	{"cluster.heartbeat", "cluster.heartbeat_timeout"},
	{"cluster.election", "cluster.election_timeout"},
	{"cluster.leader_lease", "cluster.leader_lease_timeout"},
	{"trace.sample", "trace.sample_ratio"},
	{"trace.slow", "trace.slow_threshold"},
}

// Variables are the environment variables that a server refuses unless the current name is set too. They are no aliases.
// LOG_LEVEL, LOG_FORMAT and INSECURE are missing, because many programs read them, and it is safe to ignore them.
var Variables = []Alias{
	{"LISTEN", "TICKETING_LISTEN"},
	{"ADVERTISE", "TICKETING_ADVERTISE"},
	{"CLIENT_TOKENS", "TICKETING_CLIENT_TOKENS"},
	{"CLIENT_TOKENS_FILE", "TICKETING_CLIENT_TOKENS_FILE"},
	{"TLS_CERT", "TICKETING_TLS_CERT"},
	{"TLS_KEY", "TICKETING_TLS_KEY"},
	{"TLS_CLIENT_CA", "TICKETING_TLS_CLIENT_CA"},
	{"ADMIN_LISTEN", "TICKETING_ADMIN_LISTEN"},
	{"ADMIN_CREDENTIALS_FILE", "TICKETING_ADMIN_CREDENTIALS_FILE"},
	{"ADMIN_ALLOWED_HOSTS", "TICKETING_ADMIN_ALLOWED_HOSTS"},
	{"ADMIN_AUDIT_FILE", "TICKETING_ADMIN_AUDIT_FILE"},
	{"ADMIN_CERT", "TICKETING_ADMIN_CERT"},
	{"ADMIN_KEY", "TICKETING_ADMIN_KEY"},
	{"CLUSTER_NODE_ID", "TICKETING_CLUSTER_NODE_ID"},
	{"CLUSTER_DATA_DIR", "TICKETING_CLUSTER_DATA_DIR"},
	{"CLUSTER_LISTEN", "TICKETING_CLUSTER_LISTEN"},
	{"CLUSTER_MEMBERS", "TICKETING_CLUSTER_MEMBERS"},
	{"CLUSTER_CERT", "TICKETING_CLUSTER_CERT"},
	{"CLUSTER_KEY", "TICKETING_CLUSTER_KEY"},
	{"CLUSTER_CA", "TICKETING_CLUSTER_CA"},
	{"CLUSTER_HEARTBEAT", "TICKETING_CLUSTER_HEARTBEAT_TIMEOUT"},
	{"CLUSTER_ELECTION", "TICKETING_CLUSTER_ELECTION_TIMEOUT"},
	{"CLUSTER_LEADER_LEASE", "TICKETING_CLUSTER_LEADER_LEASE_TIMEOUT"},
	{"CLUSTER_SNAPSHOT_INTERVAL", "TICKETING_CLUSTER_SNAPSHOT_INTERVAL"},
	{"CLUSTER_SNAPSHOT_THRESHOLD", "TICKETING_CLUSTER_SNAPSHOT_THRESHOLD"},
	{"TRACE_SAMPLE", "TICKETING_TRACE_SAMPLE_RATIO"},
	{"TRACE_SLOW", "TICKETING_TRACE_SLOW_THRESHOLD"},
	{"TRACE_HASH_KEYS", "TICKETING_TRACE_HASH_KEYS"},
}

// Flags are the renamed flags, by command.
var Flags = map[string][]Alias{
	"serve": {
		{"cluster-heartbeat", "cluster-heartbeat-timeout"},
		{"cluster-election", "cluster-election-timeout"},
		{"cluster-leader-lease", "cluster-leader-lease-timeout"},
		{"trace-sample", "trace-sample-ratio"},
		{"trace-slow", "trace-slow-threshold"},
	},
	"recover":          {{"without-quiet-period", "without-grace-period"}},
	"snapshot restore": {{"without-quiet-period", "without-grace-period"}},
	"generate init":    {{"acknowledge", "allow-plaintext"}},
}

// Old values in cluster.toml and for "generate init".
const (
	PlainClients = "plain-clients" // the only value of acknowledge
	TLSOwn       = "own"           // the mode "provided"
)

// Parameter is the renamed query parameter of the admin API.
var Parameter = Alias{"here", "local"}

// AuditOutcomes are the renamed outcomes in audit logs.
var AuditOutcomes = []Alias{{"asked", "requested"}, {"refused", "rejected"}}

// Metrics are the renamed metrics.
var Metrics = []Alias{
	{"ticketing_admission_state", "ticketing_admission_rejecting"},
	{"ticketing_admission_refusals_total", "ticketing_admission_rejections_total"},
	{"ticketing_admission_close_ratio", "ticketing_admission_reject_ratio"},
	{"ticketing_admission_open_ratio", "ticketing_admission_accept_ratio"},
	{"ticketing_lane_in_use", "ticketing_requests_in_flight"},
	{"ticketing_lane_limit", "ticketing_requests_in_flight_limit"},
	{"ticketing_certificate_not_after_seconds", "ticketing_certificate_expiration_timestamp_seconds"},
}

// Labels are the renamed labels and label values of Metrics. Metrics that kept their name don't get
// their old labels: an additional label changes the result of queries that use "without" or "ignoring".
var Labels = []Alias{{"gate", "resource"}, {"lane", "type"}, {"closed", "at_limit"}, {"quiet", "grace_period"}}

// Current returns the current name for an old one. It returns other names unchanged.
func Current(aliases []Alias, name string) string {
	for _, a := range aliases {
		if a.Old == name {
			return a.New
		}
	}
	return name
}

// Former is the reverse of Current.
func Former(aliases []Alias, name string) string {
	for _, a := range aliases {
		if a.New == name {
			return a.Old
		}
	}
	return name
}

// Warning returns the one warning about all old names that a command or a configuration uses.
func Warning(used []Alias) string {
	var changes []string
	for _, a := range used {
		changes = append(changes, a.Old+" with "+a.New)
	}
	return "deprecated names: replace " + strings.Join(changes, ", ") + "; if both are set, the new name wins"
}
