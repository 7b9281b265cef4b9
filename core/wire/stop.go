package wire

import "time"

// Limits of the fields for stops, pauses, alerts and a run's output.
const (
	// MaxWarnAfter is the longest WarnAfter.
	MaxWarnAfter = 365 * 24 * time.Hour
	// MaxAlertAfter is the highest AlertAfter.
	MaxAlertAfter = 1000
	// MaxOutput is the longest Output in bytes.
	MaxOutput = 4096
	// MaxBy is the longest By in bytes.
	MaxBy = 128
	// MaxReason is the longest Reason of a stop or a pause in bytes.
	MaxReason = 512
)

// Intervention is what a reply says about an operator's stop or pause.
type Intervention struct {
	// Stop means that an operator has asked the grant to stop. It is in OpRenew, in the OpAcquire of a resent claim,
	// and in the answer to an OpObserve with a token.
	Stop bool
	// PausedUntil is in OpTimeout while the job is paused: the end of the pause in Unix milliseconds, by the leader's clock.
	PausedUntil uint64

	By     string // with Stop or PausedUntil: the operator
	Reason string // with Stop or PausedUntil: the operator's reason
}

// rawBytes is the value of a field that needn't be UTF-8.
type rawBytes string
