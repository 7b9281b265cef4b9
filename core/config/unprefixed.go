package config

import "slices"

// Unprefixed has the environment variables that a server refuses unless the name with the prefix is set too. It lacks
// LOG_LEVEL, LOG_FORMAT and INSECURE, because many programs read them, and it is safe to ignore them.
var Unprefixed = []Rename{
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

// UnprefixedVariables returns a note for each of Unprefixed that is set without its twin. Load reports them as
// faults, because a server that ignored them could start without its client tokens, or apart from its cluster.
func UnprefixedVariables(lookup func(string) (string, bool)) (notes []Note) {
	for _, a := range Unprefixed {
		value, _ := lookup(a.Old)
		twin, _ := lookup(a.New)
		if value == "" || twin != "" {
			continue
		}
		keys := Keys()
		key := keys[slices.IndexFunc(keys, func(k Key) bool { return k.Env == a.New })]
		notes = append(notes, Note{
			Key: key.Name, Source: "environment " + a.Old,
			Text: "this name is not read; rename the variable to " + a.New +
				", or unset it if it is meant for another program",
		})
	}
	return notes
}

// refuseUnprefixed also hides the faults that only follow from the missing values.
func (c *checker) refuseUnprefixed(lookup func(string) (string, bool)) {
	for _, note := range UnprefixedVariables(lookup) {
		c.faults = append(c.faults, note)
		c.invalid[note.Key] = true
	}
}
