package wire

// Loss is the reason why a client has counted a lock as lost. It is 0 if the client doesn't say.
type Loss uint64

// Values of Loss. Each comment also says what Fields.LossTime measures for it.
const (
	// LossMaximum means that the hold reached its maximum. The time is how long the lock had been held.
	LossMaximum Loss = iota + 1
	// LossNoAnswer means that no server confirmed or refused a renewal. The time counts from the first attempt.
	LossNoAnswer
	// LossStalled means that the process stood still when it should have renewed. The time is the longest standstill.
	LossStalled
	// LossRefused means that a server refused the client token since the last renewal. It has no time.
	LossRefused
)

var lossNames = [...]string{
	LossMaximum: "maximum", LossNoAnswer: "no_answer", LossStalled: "stalled", LossRefused: "refused",
}

// String returns the name that the reason has in HTTP, logs and traces. It returns "" for 0 and for an unknown value.
func (l Loss) String() string {
	if l >= Loss(len(lossNames)) {
		return ""
	}
	return lossNames[l]
}
