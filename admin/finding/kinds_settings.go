package finding

import (
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// unconfirmed returns a kind for nodes that may accept other credentials. It must not stop the restarts that fix it.
func unconfirmed(name string, heldFor time.Duration, w Words) *Kind {
	return add(Kind{
		Name: name, Code: apitypes.KindUnconfirmed, Level: Degraded, Notifies: true, AllowsRestart: true,
		HeldFor: heldFor, Words: w,
	})
}

const catchUp = "If the change was made in the console, finish it in Settings. Otherwise run: `ticketing apply BUNDLE`"

// The kinds about the nodes' settings, with their cases. Nodes differ during every installation, and scripts that
// restart them wait for the health, so Behind and RestartDue are only warnings.
var (
	Behind = add(Kind{
		Name: "behind", Code: apitypes.KindBehind, Level: Warning, Notifies: true, HeldFor: RolloutTime, Words: Words{
			Title: "Bundle outdated", Topic: explain.Bundle,
			Says:   "node {node} is behind: it has revision {has} of the bundle, and node {other} has {newest}",
			Advice: "It may reject new tokens and accept revoked ones. " + catchUp,
		},
	})
	WithNewCredentials = Words{
		Advice: "It has taken the newest credentials from another node, but lacks the other changes. " + catchUp,
	}
	OtherCopy = Words{
		Says: "nodes {other} and {node} have files from different copies of the bundle: revisions {newest} and {has}",
		Advice: "They may accept different tokens. Choose one copy with " +
			"`ticketing generate pull BUNDLE --prefer NODE`, " +
			"repeat the changes that it lacks, and run: `ticketing apply BUNDLE`",
	}
	InPods = Words{
		Advice: "They may accept different tokens. If this lasts, run `kubectl apply -k` and restart.sh with the " +
			"newest copy of the bundle.",
	}

	RestartDue = add(Kind{
		Name: "restart_due", Code: apitypes.KindRestartDue, Level: Warning, Notifies: true, HeldFor: RolloutTime,
		Words: Words{
			Title: "Restart needed", Topic: explain.Restart, Says: "node {node} needs a restart to apply {settings}",
			Advice: "If `ticketing apply` was interrupted, run it again. Otherwise restart one node after the other.",
		},
	})
	Returned = add(Kind{
		Name: "settings_returned", Code: apitypes.KindReturned, Level: Degraded, Notifies: true, AllowsRestart: true,
		Words: Words{
			Title: "Settings rolled back", Topic: explain.Apply,
			Says: "node {node} could not start with its new settings, and uses earlier ones{error}",
			Advice: "Correct the setting or its cause, and run `ticketing apply` again. " +
				"The node does use its new tokens and certificates.",
		},
	})
	SecretRefused = unconfirmed("secret_refused", 0, Words{
		Title: "Secret refused", Topic: explain.Credentials,
		Says: "node {node} keeps its previous credentials or certificates, and refuses {secret}",
		Advice: "Revocations in that Secret are not in effect. Correct the newest copy of the bundle, render it, and " +
			"run `kubectl apply -k`.",
	})
	Unconfirmed = unconfirmed("credentials_unconfirmed", 0, Words{
		Title: "Credentials unconfirmed", Topic: explain.Bundle,
		Says:   "node {node} may accept credentials that were revoked, because {why}",
		Advice: "Run `ticketing apply` with the newest bundle, even if it has not changed.",
	})
	CredentialsDiffer = unconfirmed("credentials_differ", 0, Words{
		Title: "Credentials differ", Topic: explain.Credentials,
		Says: "the credentials of node {node} have differed from those of {others} for {lasted}: " +
			"a failover can bring back revoked ones",
		Advice: "Give all nodes the newest files: `ticketing apply BUNDLE`, their installers, or restart.sh in " +
			"Kubernetes. Without a bundle, give them the same client tokens, and reload each. " +
			"See the runbook: TicketingCredentialsDiffer.",
	})
	RulesDiffer = unconfirmed("namespaces_differ", RolloutTime, Words{
		Title: "Namespaces differ", Topic: explain.Rules,
		Says: "node {node} has different namespace settings from the leader {leader}: " +
			"a failover would change the rules",
		Advice: "Give all nodes the same [[namespace]] sections, and reload each: `ticketing reload`",
	})
	ReloadFailed = add(Kind{Name: "reload", Level: Warning, Notifies: true, Words: Words{
		Title: "Reload failed", Topic: explain.Reload,
		Says:   "the last reload of {who} failed: its previous tokens, certificates and rules stay in effect",
		Advice: "Correct the errors in the log of {who}, and reload it again. Until then, a restart can fail.",
	}})
)

// Expiries has the kinds for CAs and certificates, the worst first. Each stage alerts under its own name.
var Expiries = []Expiry{
	expiry(certs.Expired, true), expiry(certs.Expired, false), expiry(certs.Urgent, true), expiry(certs.Urgent, false),
	expiry(certs.Ending, true), expiry(certs.Ending, false),
}

// Expiry is the kind for the certificates, or the CAs, at one stage.
type Expiry struct {
	*Kind
	Stage certs.Stage
	IsCA  bool
}

func expiry(stage certs.Stage, isCA bool) Expiry {
	k := Kind{Name: "certificate", Code: apitypes.KindCertificateEnding, Level: Degraded, Notifies: true}
	k.Words = Words{Title: "Certificate expiry", Topic: explain.Certificates, Says: "a certificate of {who}"}
	if isCA {
		k.Name, k.Title, k.Says = "ca", "CA expiry", "a CA of {who}"
	}
	switch stage {
	case certs.Expired: // the node couldn't rejoin after a restart
		k.Name, k.Code = k.Name+"/expired", apitypes.KindCertificateExpired
		k.Says += " expired at {at}: new connections fail"
	case certs.Urgent:
		k.Name, k.AllowsRestart = k.Name+"/urgent", true
		k.Says += " expires at {at}: connections fail from then on"
	default:
		k.Name, k.Level = k.Name+"/ending", Warning
		k.Says += " expires at {at}"
	}
	k.Advice = certs.Cure(isCA, stage)
	return Expiry{add(k), stage, isCA}
}

// The warnings that are only shown.
var (
	ReceiverFails = add(Kind{Name: "receiver", Level: Warning, Words: Words{
		Title: "Notifications fail", Topic: explain.Notifications,
		Says:   "the last notification could not be delivered: {why}{answer}",
		Advice: "To see why: `ticketing webhook test`",
	}})
	WithOwnAdvice = Words{Advice: "{advice}"}

	ExportFails = add(Kind{Name: "collector", Level: Warning, Words: Words{
		Title: "Trace export fails", Topic: explain.Collector, Says: "the last traces could not be exported{error}",
		Advice: "Locks aren't affected. Check the collector, its address and its API key. A company's CA or proxy " +
			"belongs under [outbound] in cluster.toml. The server's log has the full error.",
	}})
	UpdateFailed = add(Kind{Name: "update", Level: Warning, Words: Words{
		Title: "Update rolled back", Topic: explain.Update,
		Says: "{who} returned to its previous build, because build {build} didn't start",
		Advice: "Look for the cause in its support archive, which is on the Cluster page, and then install a " +
			"corrected build.",
	}})
	ClockUnsynchronized = add(Kind{Name: "clock", Level: Warning, Words: Words{
		Title: "Clock not synchronized", Topic: explain.Clock, Says: "{who} can't synchronize its clock",
		Advice: "Schedules and certificates depend on the time. Let the appliance reach its time servers on UDP " +
			"port 123, or set time_servers in cluster.toml.",
	}})
)
