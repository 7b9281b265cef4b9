package apitypes

// Notice describes a problem and what to do about it. It is only output: package finding has the model.
type Notice struct {
	Message string `json:"message"`
	Hint    string `json:"hint"`
	// Name identifies the problem while its texts change: a cause, and for some causes a subject, as in "limit/keys" or
	// "node/b". Notices with the same name are one problem. A name contains no key.
	Name string `json:"name,omitempty"`
	// Kind is set for notices that programs tell from the others, such as KindCertificateEnding.
	Kind string `json:"kind,omitempty"`
	// Topic names the section of the manual that explains it. Each console leads there from manual/topic/TOPIC.
	Topic string `json:"topic,omitempty"`
	// WithoutKeys is the same notice for a reader who must not see the names of keys. Each notice that
	// names a key or a prefix must have it: a support archive relies on that.
	WithoutKeys *Notice `json:"without_keys,omitempty"`

	// These say the same for the console.
	Title   string `json:"title,omitempty"`
	Summary string `json:"summary,omitempty"` // one plain sentence
	Advice  []Step `json:"advice,omitempty"`
	Detail  string `json:"detail,omitempty"` // the original error
}

// Step is a part of some advice: a text, and the command that follows it.
type Step struct {
	Text    string `json:"text"`
	Command string `json:"command,omitempty"`
}

// KindBehind marks the warning about a node that lacks the newest revision of the cluster's bundle.
const KindBehind = "behind"

// The values of Notice.Kind for a node that doesn't use all of its bundle.
const (
	KindReturned    = "settings_returned"
	KindUnconfirmed = "credentials_unconfirmed"
	KindRestartDue  = "restart_due"
)

// The values of Notice.Kind for certificates and CAs.
const (
	KindCertificateEnding  = "certificate_ending" // a warning at first, and a problem in the last days
	KindCertificateExpired = "certificate_expired"
)

// KindLostGrants marks the advisory about clients that have locks which the server doesn't know.
const KindLostGrants = "lost_grants"

// KindStranger is the Notice.Kind of the warning about a node that belongs to another cluster, or to another life of
// this one.
const KindStranger = "stranger"

// KindLostRecords is the Notice.Kind for a server that has served, and has then started on an empty data directory.
const KindLostRecords = "lost_records"

// KindLimitReached marks the problem of a limit that rejects acquires.
const KindLimitReached = "limit_reached"

// KindRefusedWork marks the problem of a limit that has recently refused work.
const KindRefusedWork = "refused_work"
