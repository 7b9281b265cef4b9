package charts

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestPointsFromAClockThatWasAheadDoNotHideTheCurrentOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(busy())
		defer c.Close()
		time.Sleep(time.Minute)
		tomorrow := c.short.number(time.Now().Add(24 * time.Hour))
		c.Merge(&Part{Short: []Point{{Step: tomorrow}}})
		time.Sleep(time.Minute)
		synctest.Wait()

		p := c.Part(0)
		if len(p.Short) < 59 || p.Next > time.Now().UnixMicro() { // the wrong point may have replaced one
			t.Errorf("got %d points, which end at %v", len(p.Short), time.UnixMicro(p.Next))
		}
	})
}
