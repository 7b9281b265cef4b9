package apitypes

import "github.com/ticketing-io/ticketing/telemetry/jobs"

// RunDetails is the answer to GET /run.
type RunDetails struct {
	Key       string   `json:"key"`
	Run       jobs.Run `json:"run"`
	Job       bool     `json:"job"` // the key has a job record
	Address   string   `json:"address,omitempty"`
	Waited    *int64   `json:"waited_ms,omitempty"`
	TraceID   string   `json:"trace_id,omitempty"`
	LogURL    string   `json:"log_url,omitempty"`
	HasOutput bool     `json:"has_output"`
	Outage    *Outage  `json:"outage,omitempty"` // the one of Run.LostIn
}

// RunOutput is the answer to GET /run/output.
type RunOutput struct {
	Output string `json:"output"` // valid UTF-8, but it can have control characters
	Bytes  int    `json:"bytes"`  // as sent
}
