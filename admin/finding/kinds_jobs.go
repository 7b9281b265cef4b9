package finding

import (
	"github.com/ticketing-io/ticketing/admin/manual/explain"
)

func jobIncident(group string, about About, title string) *Kind {
	return add(Kind{Group: group, About: about, Level: Incident, Notifies: true, Severe: true, Words: Words{
		Title: title, Topic: explain.Incidents, Says: "{text}",
	}})
}

// The kinds about jobs. The board decides which of them have an incident, and when that alerts.
// The job's state completes the title.
var (
	JobIncident   = jobIncident("job", OfJob, "Job")
	EntryIncident = jobIncident("line", OfJobs, "Job")
	HostIncident  = jobIncident("machine", OfJobs, "Host")
	HostsIncident = jobIncident("machines", OfJobs, "Hosts")

	BadJob     = add(Kind{Group: "job", About: OfJob, Words: JobIncident.Words})
	QueuedRuns = effect("{runs} waiting for its lock")
	PausedJob  = add(Kind{Group: "job", About: OfJob, Role: Remarks, Neutral: true, Words: Words{
		Title: "Job paused", Says: "the job is paused",
	}})
)

// Their cases.
var (
	SlowRun    = Words{Says: "on {host}: {text}"}
	FailedRun  = Words{Says: "{text} (on {host}, {age} ago)"}
	Recovering = Words{
		Topic: explain.Incidents, Says: `its state is now "{now}", but the incident is still open`,
		Advice: "The incident ends when a run succeeds or, for a service, when it has stayed up for a while.",
	}
	SilentHosts = Words{Label: "silent", Says: "last heard from {age} ago; {text}"}
)
