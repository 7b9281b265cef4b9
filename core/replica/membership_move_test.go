package replica

import (
	"context"
	"errors"
	"testing"

	"github.com/ticketing-io/ticketing/core/link"
)

func TestAnyAnswerAtAnOldAddressPreventsAMove(t *testing.T) {
	own := inLife(1, 10, 1)
	for name, c := range map[string]struct {
		answer    Introduction
		err       error
		isVacated bool
	}{
		"nobody":               {err: errors.New("connection refused"), isVacated: true},
		"the original":         {answer: own},
		"a recovered original": {answer: inLife(2, 20, 2)},
		"it has removed us":    {err: link.ErrRemoved},
		"it refuses us":        {err: link.ErrRefused},
		"it is too old":        {err: link.ErrTooOld},
	} {
		r := &Replica{ctx: t.Context(), process: 1, note: note{Lineage: &own.Lineage}, strangers: map[string]meeting{}}
		r.opts.Ask = func(context.Context, Member) (Status, error) { return Status{Introduction: c.answer}, c.err }
		ri := &raftInstance{r: r}
		err := ri.checkVacated([]move{{id: "b", from: "old:1", to: "new:1"}})
		if (err == nil) != c.isVacated {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestCopiesDoNotMoveWhenTheirOriginalsFallSilent(t *testing.T) {
	r := &Replica{ctx: t.Context(), process: 1, strangers: map[string]meeting{}}
	moves := []move{{id: "b", from: "old:1", to: "new:1"}}
	for _, answer := range []error{nil, errNoRoute} {
		r.opts.Ask = func(context.Context, Member) (Status, error) { return Status{}, answer }
		restarted := &raftInstance{r: r}
		if restarted.checkVacated(moves) == nil {
			t.Errorf("the node agrees after the answer %v", answer)
		}
	}
}

// In a mesh, a node answers at any address.
func TestOnlyAnotherProcessAtAnOldAddressPreventsAMove(t *testing.T) {
	inMesh(t, 2, nil, func(t *testing.T, m *mesh) {
		a := m.nodes[0].running(t)
		noError(t, a.checkVacated([]move{{"a", "a:1", "new:1"}}))
		if a.checkVacated([]move{{"b", "b:1", "new:1"}}) == nil {
			t.Error("a agrees, although b answers at its old address")
		}
	})
}
