package diagnosis

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/ticketing-io/ticketing/admin/history"
)

func TestRoutineErrorsAreAProblemOnlyWhenTheyRise(t *testing.T) {
	for _, share := range []float64{0.01, 0.05, 0.15, 0.3, 0.5} {
		p, random := newHour(), rand.New(rand.NewPCG(1, 2))
		for pod := range 3 {
			p.work(fmt.Sprintf("web-%d shop[1]", pod), 0, 3000, func(_ int, h *history.Hold) { h.Errored = random.Float64() < share })
		}
		wantRows(t, p, "Some errors")
		p.work("web-1 shop[1]", 3000, 3060, func(_ int, h *history.Hold) { h.Errored = true })
		wantRows(t, p, "!Holds ended in errors")
	}
}

func TestAProgramThatAlwaysFailsIsAProblem(t *testing.T) {
	for holds, want := range map[int]string{manyErrors - 1: "Some errors", manyErrors: "!Holds ended", 100: "!Holds ended"} {
		p := newHour()
		p.work("", 0, holds, func(s int, h *history.Hold) { h.Client, h.Errored = fmt.Sprintf("web-%d shop[1]", s%4), true })
		wantRows(t, p, want)
	}
}

func TestOppositeTransfersAreNotMisspelledKeys(t *testing.T) {
	for _, keys := range [][2]string{{"pay:bank:7", "pay:7:bank"}, {"v2:ann:bob", "v2:bob:ann"}, {"ann:bob7", "bob7:ann"}} {
		for client, want := range map[string][]string{"web-2 shop[1]": nil, "db refund[1]": {"Similar keys"}} {
			p := newHour()
			p.work("web-1 shop[1]", 0, 1, func(_ int, h *history.Hold) { h.Key = keys[0] })
			p.work(client, 0, 1, func(_ int, h *history.Hold) { h.Key = keys[1] })
			wantRows(t, p, want...)
		}
	}
}

func TestAProcessThatUsesBothSpellingsMeansTwoKeys(t *testing.T) {
	for _, keys := range [][3]string{{"tile:3", "tile:-3", "tile:-8"}, {"rate:1.5", "rate:1.05", "rate:1.05"}} {
		p := newHour()
		p.work("web-1 shop[1]", 0, 1, func(_ int, h *history.Hold) { h.Key = keys[0] })
		p.work("web-2 shop[1]", 0, 1, func(_ int, h *history.Hold) { h.Key = keys[1] })
		wantRows(t, p, "!One key, two spellings")
		p.work("web-1 shop[1]", 5, 6, func(_ int, h *history.Hold) { h.Key = keys[2] })
		wantRows(t, p)
	}
}

func TestABusyServersOlderHoldsArePartlyChecked(t *testing.T) {
	p := newHour()
	p.HoldsSince = p.From
	if gaps := ReviewOf(p).Gaps; len(gaps) != 0 {
		t.Errorf("got %+v, although the whole range was read", gaps)
	}
	p.HoldsSince = atSecond(600)
	if gaps := ReviewOf(p).Gaps; len(gaps) != 1 || !gaps[0].Partial || gaps[0].To != p.HoldsSince {
		t.Errorf("got %+v", gaps)
	}
}
