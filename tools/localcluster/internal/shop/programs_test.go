package shop

import (
	"slices"
	"testing"
	"time"
)

func TestFlashSaleComesEarlyAndThenLetsItsWarningEnd(t *testing.T) {
	const warned, explained = 5 * time.Minute, time.Hour // by the console, after a rejection
	all := programs()
	sale := all[slices.IndexFunc(all, func(p program) bool { return p.name == "flash-sale" })]
	if sale.delay+offerTime > time.Minute {
		t.Errorf("the first sale starts after %v, so it isn't over within a minute", sale.delay)
	}
	if rest := sale.rest(); rest <= warned || rest >= explained {
		t.Errorf("the sale repeats after %v, want between %v and %v", rest, warned, explained)
	}
}
