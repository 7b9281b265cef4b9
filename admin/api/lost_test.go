package api

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

func TestLostGrantsAreShownButLeaveTheHealthAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var before, during, after apitypes.Overview
		w.get("/overview", &before)
		w.node.state.LostGrants = &replica.LostGrants{Count: 3, First: time.Now().Add(-time.Minute), Last: time.Now(), Key: "payroll", Client: "web"}
		w.get("/overview", &during)

		h := during.Health
		const want = `lost grants: 3 requests since 1999-12-31 23:59:00 UTC referred to locks that the server has no record of; ` +
			`the last was at 2000-01-01 00:00:00 UTC, for the key "payroll", from "web"`
		if len(h.Advisories) != 1 || h.Advisories[0].Message != want || strings.Contains(h.Advisories[0].WithoutKeys.Message, "payroll") {
			t.Fatalf("got %+v", h.Advisories)
		}
		if h.State != before.Health.State || len(h.Problems) != len(before.Health.Problems) || len(h.Warnings) > 0 {
			t.Errorf("got %+v, and before %+v", h, before.Health)
		}
		if got := w.api.Findings().Health().Advisories; got != nil {
			t.Errorf("the webhook gets %+v", got)
		}

		time.Sleep(24 * time.Hour)
		w.get("/overview", &after)
		if got := after.Health.Advisories; got != nil {
			t.Errorf("after a day: got %+v", got)
		}
	})
}

func TestLostGrantsOfAllMembersAddUp(t *testing.T) {
	now := time.Now()
	var members []replica.MemberState
	for _, report := range []*replica.LostGrants{
		nil,
		{Count: 1, First: now, Last: now, Key: "last", Client: "b"},
		{Count: 2, First: now.Add(-time.Hour), Last: now.Add(-time.Minute), Key: "earlier", Client: "a"},
		{Count: 4, First: now.Add(-30 * time.Hour), Last: now.Add(-25 * time.Hour), Key: "old"},
	} {
		members = append(members, replica.MemberState{LostGrants: report})
	}
	got := diagnose(diagnosis.Server{LostGrants: recentLostGrants(&node.State{ID: "a"}, members)}).Advisories[0].Message
	first := "3 requests since " + now.Add(-time.Hour).UTC().Format(time.DateTime)
	last := now.UTC().Format(time.DateTime) + ` UTC, for the key "last", from "b"`
	if !strings.Contains(got, first) || !strings.HasSuffix(got, last) {
		t.Errorf("got %q, want %q and %q", got, first, last)
	}
}
