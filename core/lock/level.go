package lock

// Level is the newest feature level that this version of the program supports. The replicated
// level says which versions can still read the log. A leader proposes no command above it, except
// to restore or recover.
const Level = 12

// BaseLevel is the lowest feature level at which a server grants locks. Older data rises to it by itself, because each
// version that it may roll back to can read it. Only an admin raises the level any further.
const BaseLevel = 11

const (
	// firstLevel is the level of an empty machine. Replicas of all versions must start with it.
	firstLevel = 1
	// RecoveryLevel adds KindRecover, KindStage and KindRestore. Each of them raises the level to it.
	RecoveryLevel = 2
	// ClaimLevel adds KindClaim, KindRevoke, KindCool and KindOverdue.
	ClaimLevel = 3
	// JobLevel adds KindStart, KindFinish, KindAwait, KindReset and KindForget.
	JobLevel = 4
	// ShareLevel adds KindShare.
	ShareLevel = 5
	// ScheduleLevel adds KindRun, KindAsk, KindInterrupt and KindClear. From it on, job records know to which start
	// a success belongs, and those that matter are the last to make room.
	ScheduleLevel = 6
	// PauseLevel adds KindHold, KindStop, KindPause and KindResume. From it on, job records count their failed periods.
	PauseLevel = 7
	// IdentityLevel adds KindLife and KindClock.
	IdentityLevel = 8
	// WatchLevel adds KindNotice, KindWatch, KindDeclare and KindWithdraw. From it on, job records list their machines.
	WatchLevel = 9
	// LossLevel adds KindLoss.
	LossLevel = 10
	// FleetLevel is the same level. It also adds KindReport, KindGiveUp, KindRemove and KindLeave, and a room for watched jobs.
	FleetLevel = LossLevel
	// CorrectionLevel adds no command. From it on, a restored state accepts another restore until it grants a lock,
	// and Job.Longest learns from watched runs of up to minWatchedPeriod, however short their period is.
	CorrectionLevel = 11
	// ReserveLevel adds KindReserve and KindFinishInTime.
	ReserveLevel = 12
)

// features says for operators what each level above BaseLevel adds.
var features = [Level + 1]string{
	ReserveLevel: "reservations, and recording a job's success that arrives after its lease",
}

// Features describes what the levels above from add, up to and including to.
func Features(from, to uint32) []string {
	list := []string{}
	for level := max(from, BaseLevel) + 1; level <= min(to, Level); level++ {
		list = append(list, features[level])
	}
	return list
}

// Level returns the feature level that a command of this kind needs.
func (k Kind) Level() uint32 {
	switch {
	case k < KindRecover:
		return firstLevel
	case k < KindClaim:
		return RecoveryLevel
	case k < KindStart:
		return ClaimLevel
	case k < KindShare:
		return JobLevel
	case k < KindRun:
		return ShareLevel
	case k < KindHold:
		return ScheduleLevel
	case k < KindLife:
		return PauseLevel
	case k < KindNotice:
		return IdentityLevel
	case k < KindLoss:
		return WatchLevel
	case k < KindReserve:
		return LossLevel
	}
	return ReserveLevel
}
