package apitypes

import "time"

// Setting is the effective value of a configuration key.
type Setting struct {
	Key    string `json:"key"`
	Value  string `json:"value"` // never a secret
	Source string `json:"source"`
}

// ReceiverTestTime is the longest time that a test of the receivers takes. It leaves a slow mail server its usual time.
const ReceiverTestTime = 35 * time.Second

// ReceiverTest is the result of one test notification. None of its texts contains the receiver's secrets.
type ReceiverTest struct {
	Receiver string `json:"receiver"`
	Format   string `json:"format"`           // GET for the heartbeat
	Status   int    `json:"status,omitempty"` // of HTTP or SMTP; 0 without a response
	Answer   string `json:"answer,omitempty"`
	Error    string `json:"error,omitempty"` // empty if the receiver has accepted the notification
	Advice   string `json:"advice,omitempty"`
}
