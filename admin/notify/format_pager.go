package notify

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
)

const (
	// maxSummary is PagerDuty's limit in characters. It is applied to bytes.
	maxSummary = 1024

	alertsPath = "/api/v2/alerts"
	// maxAlerts is the number of alerts in one request. With it, all jobs can be repeated within repeatInterval.
	maxAlerts = 250
	// alertLife is how long Alertmanager keeps an alert that is not repeated. A dead server must not look like a recovery.
	alertLife = 24 * time.Hour
	// testAlertLife is longer than the usual group_wait, so that a test reaches Alertmanager's own receivers.
	testAlertLife = 5 * time.Minute
	// clockMargin dates a closing event back. If its end is in the future for Alertmanager, the earlier end stays.
	clockMargin = 30 * time.Second
)

// encodePagerDuty returns an event of the Events API v2.
func encodePagerDuty(b batch, t config.Target, o Origin) ([]byte, bool) {
	e := b.Events[0]
	m := object{"routing_key": t.RoutingKey, "dedup_key": dedupKey(&e), "event_action": "resolve"}
	if e.Phase == closes {
		return encode(m), true
	}

	details := object{"text": inert(e.Text), "state": e.State, "cluster": e.Cluster}
	if e.ClusterID != "" {
		details["cluster_id"] = e.ClusterID
	}
	if b.Undelivered > 0 {
		details["undelivered"] = b.Undelivered
	}
	payload := object{
		"summary": e.summary(maxSummary), "source": o.Source, "severity": e.pagerDutySeverity(), "timestamp": e.Time,
		"class": e.Kind, "custom_details": details,
	}
	if e.Subject.isJob() {
		payload["component"], payload["group"] = inert(cmp.Or(e.key(), e.Machine, e.Line, "machines")), e.Prefix+"*"
	}
	m["event_action"], m["payload"] = "trigger", payload
	m["client"], m["client_url"] = "Ticketing", e.link(o)
	links := []object{{"href": e.link(o), "text": "Open in the console"}}
	for _, other := range o.Others { // an incident can outlast the node that has opened it
		links = append(links, object{"href": e.link(Origin{Console: other.Console}), "text": "Open on node " + other.ID})
	}
	m["links"] = append(links, object{"href": e.manual(o), "text": "Read the manual"})
	return encode(m), true
}

// dedupKey returns the identity of an incident. It must never change, also for a stored problem without a cluster's ID.
func dedupKey(e *event) string {
	identity := e.Cluster + "\n" + e.Subject.String()
	if e.ClusterID != "" {
		identity = e.ClusterID + "\n" + identity
	}
	sum := sha256.Sum256([]byte(identity))
	return fmt.Sprintf("ticketing-%x", sum[:16])
}

// encodeAlertmanager returns a list of alerts for the API v2.
func encodeAlertmanager(b batch, _ config.Target, o Origin) ([]byte, bool) {
	var alerts []object
	for _, e := range b.Events {
		start, end := e.Since.Add(-clockMargin), time.Now().UTC().Add(alertLife)
		switch {
		case e.Phase == closes:
			end = later(start, e.Time.Add(-clockMargin))
		case e.Subject.Topic == topicTest:
			end = e.Time.Add(testAlertLife)
		default:
			start = e.Since
		}
		annotations := object{"summary": e.summary(maxSummary), "description": inert(e.Text), "state": e.State}
		if manual := e.manual(o); manual != "" {
			annotations["runbook_url"] = manual
		}
		alerts = append(alerts, object{
			"labels":      labelsOf(&e),
			"annotations": annotations,
			"startsAt":    start, "endsAt": end, "generatorURL": e.link(o),
		})
	}
	return encode(alerts), true
}

// labelsOf returns the identity of an alert. prefix and key are as in the metrics, so one route fits both.
func labelsOf(e *event) map[string]string {
	labels := map[string]string{"alertname": string(e.Subject.Topic), "severity": e.severity(), "cluster": e.Cluster}
	if e.ClusterID != "" {
		labels["cluster_id"] = e.ClusterID
	}
	switch {
	case e.Subject.isJob():
		labels["prefix"], labels["key"] = e.Prefix+"*", e.key()
		if e.Machine != "" {
			labels["machine"], labels["line"] = e.Machine, e.Line
		}
	case e.Subject.Topic == topicTest:
		labels["prefix"] = e.Prefix + "*"
	case e.Subject.Topic != topicOutage:
		labels["problem"] = e.Subject.Name
	case e.Subject.Name != "":
		labels["node"] = e.Subject.Name
	}
	return labels
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
