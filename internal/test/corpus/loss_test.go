package corpus

import (
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Version 0.9.0 has no field for the reason of a loss, so compare-0.9.0.sh leaves this file out.
func init() {
	reasons := map[lossReason]wire.Loss{
		reachedMaximum: wire.LossMaximum, gotNoAnswer: wire.LossNoAnswer, stoodStill: wire.LossStalled,
	}
	reportLoss = func(x *wire.Fields, why lossReason, lasted time.Duration) {
		x.Loss, x.LossTime = reasons[why], lasted.Truncate(ms)
	}
}
