package diagnosis

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

func TestWarningSaysWhichSideToStop(t *testing.T) {
	earlier, later := lock.Identity{Origin: 1, Life: 1, Generation: 1}, lock.Identity{Origin: 1, Life: 2, Generation: 2}
	for _, c := range []struct {
		own, stranger lock.Identity
		message, hint string
	}{
		{later, earlier, "from before a restore", "Stop that node"},
		{earlier, later, "continues this cluster", "which of the two"},
		{later, lock.Identity{}, "the data of another cluster", "before you remove it"},
		{lock.Identity{}, later, "belongs to another cluster", "which of the two"},
	} {
		s := Server{Ready: true, Strangers: []replica.Stranger{{ID: "c", Identity: c.stranger}}}
		s.State.Identity = c.own
		got := s.Findings()[0].Notice()
		if !strings.HasPrefix(got.Message, "node c ") || !strings.Contains(got.Message, c.message) || !strings.Contains(got.Hint, c.hint) {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
