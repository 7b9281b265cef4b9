package client

import (
	"strconv"
	"testing"
	"time"
)

func TestAWaitForTheLockOfAParentProcessIsNested(t *testing.T) {
	for _, test := range []struct {
		name          string
		parent, child HoldOptions
		want          []string
	}{
		{"endless wait", HoldOptions{}, HoldOptions{}, []string{"nested"}},
		{"short wait", HoldOptions{}, HoldOptions{Wait: time.Second / 2}, []string{"nested"}},
		{"wait that ends at the check", HoldOptions{}, HoldOptions{Wait: parentCheckAfter}, []string{"nested"}},
		{"try", HoldOptions{}, HoldOptions{Try: true}, []string{"nested"}},
		{"reader under a writer", HoldOptions{}, HoldOptions{Shared: true}, []string{"nested"}},
		{"writer under a reader", HoldOptions{Shared: true}, HoldOptions{}, []string{"nested"}},
		{"detached", HoldOptions{}, HoldOptions{WaitForParent: true, Wait: 5 * time.Second}, []string{"held", "timeout"}},
		{"a stranger has the other slot", HoldOptions{Slots: 2}, HoldOptions{Slots: 2, Wait: 5 * time.Second}, []string{"held", "timeout"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			inCluster(t, func(l *lab, c *cluster, b *Broker) {
				parent := l.holdKeys(b, test.parent, "k")
				parent.wantWorking(true)
				if test.parent.Slots > 1 {
					l.holdKeys(b, test.parent, "k").wantWorking(true)
				}
				child := l.broker(c.expose("child-"), func(c *Config) { c.Holding = strconv.FormatUint(parent.locks[0].Token(), 10) })
				l.holdKeys(child, test.child, "k").wantError(test.want...)

				l.holdKeys(b, HoldOptions{}, "other").wantWorking(true)
				l.holdKeys(child, HoldOptions{Wait: 5 * time.Second}, "other").wantError("held", "timeout")
			})
		})
	}
}
