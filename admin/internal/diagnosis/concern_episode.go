package diagnosis

import (
	"cmp"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// The titles that current and past problems share.
const (
	TitleDeadlock  = "Deadlock"
	titleLongWaits = "Long waits"
	TitleOutage    = "No locks granted"
)

// noticeTitles has the title for the cause in a notice's name.
var noticeTitles = map[string]string{
	causeNode:                "Node not healthy",
	causeNonvoter:            "Node without a vote",
	causeQuorum:              "No fault tolerance",
	causeSuperseded:          "Cluster replaced",
	causeNetwork:             "Nodes can't connect",
	causeDisplaced:           "Data directory changed",
	causeDataIsBack:          "Earlier data is back",
	causeDiskSpace:           "Low disk space",
	causeLimit:               "Limit reached",
	causeNamespaces:          "Namespaces differ",
	causeCredentials:         "Credentials differ",
	causeSecret:              "Secret refused",
	causeCertificate:         "Certificate expiry",
	causeCA:                  "CA expiry",
	causeReload:              "Reload failed",
	causeReceiver:            "Notifications fail",
	causeCollector:           "Trace export fails",
	causeUpdate:              "Update rolled back",
	causeClock:               "Clock not synchronized",
	kindAuditFailing:         "Audit log fails",
	apitypes.KindLostRecords: "Data loss",
	kindTokensAhead:          "Fencing tokens ahead",
	kindUndone:               "Data rolled back",
	apitypes.KindBehind:      "Bundle outdated",
	apitypes.KindLostGrants:  "Unknown locks in use",
	apitypes.KindRestartDue:  "Restart needed",
	apitypes.KindReturned:    "Settings rolled back",
	apitypes.KindStranger:    "Foreign node",
	apitypes.KindUnconfirmed: "Credentials unconfirmed",
	backups.KindStopped:      "Backups stopped",
}

// EpisodeOf returns a concern as a state at a Unix time. Its detail has one sentence in each line.
func EpisodeOf(c *apitypes.Concern, now units.Millis) *problems.Episode {
	first, sentences := c.Lines[0], sentencesOf(c)
	cause, subject, _ := strings.Cut(first.Name, "/")
	if first.HasCause(causeCertificate, causeCA) { // their subject is the urgency
		subject = ""
	}
	where := cmp.Or(c.Where, c.Key, subject)
	place := c.Kind + "/" + cmp.Or(first.Name, where)
	if isGroup(c) {
		place = c.Incident.ID + "/" + place
	}

	title := cmp.Or(c.Title, titleOfKind(c), noticeTitles[cause], problems.Capitalized(c.Label))
	e, f := problems.Detected(c.Kind, title, place, "")
	f.Severe, f.Code, f.Where, f.Who, f.Run = c.Severe, jobCode(c), where, c.Who, c.Run
	f.Summary, f.Detail = sentences[0], strings.Join(sentences, "\n")
	if isOfNodes := c.Kind == "outage" || c.Kind == "nodes"; isOfNodes { // the other lines say which nodes are missing
		f.Summary = strings.Join(sentences, " ")
	}
	for _, l := range c.Links {
		f.Links = append(f.Links, problems.PageLink(l))
	}
	e.Keys, e.Programs, e.Noticed = c.Keys, c.Programs, units.UnixMillis(c.Since)
	if first.IsAboutLimit() {
		e.Cause.Kind = problems.Refusal
	}
	if c.Key != "" {
		e.Keys = []string{c.Key}
	}
	if knowsStart := c.Incident != nil || c.Kind == "queue" && !c.Since.IsZero(); knowsStart {
		e.Add(units.Span{From: e.Noticed, To: now}, 0)
	}
	return e
}

func isGroup(c *apitypes.Concern) bool { return c.Incident != nil && c.Key == "" }

// sentencesOf returns what is wrong, the most important first. A group of jobs begins with its headline.
func sentencesOf(c *apitypes.Concern) (list []string) {
	if isGroup(c) {
		list = append(list, c.Headline)
	}
	for _, line := range c.Lines {
		list = append(list, line.Message)
	}
	mayBeginWithClient := c.Kind == "queue" || c.Kind == "deadlock" || c.JobState == jobs.Conflict
	for i, text := range list {
		if !mayBeginWithClient {
			text = problems.Capitalized(text)
		}
		list[i] = strings.TrimSuffix(text, ".") + "."
	}
	return list
}

func titleOfKind(c *apitypes.Concern) string {
	switch c.Kind {
	case "outage":
		return TitleOutage
	case "queue":
		return titleLongWaits
	case "job", "line":
		return jobTitle(c.JobState)
	case "machine":
		return "Host " + c.Label
	case "machines":
		return "Hosts " + c.Label
	}
	return ""
}

// jobTitle returns the title of the row for a job's state.
func jobTitle(state jobs.State) string {
	if state == jobs.Failing {
		return "Job failed"
	}
	return "Job " + state.Words()
}

// jobCode returns the code of the row for a job's state. It equals that of a judged problem about the same thing.
func jobCode(c *apitypes.Concern) string {
	switch {
	case c.JobState == "", c.Kind != "job" && c.Kind != "line":
		return ""
	case c.JobState == jobs.Failing:
		return string(problems.FailedRun)
	}
	return problems.AlertCode(c.JobState)
}
