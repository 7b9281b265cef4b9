package api

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
)

func TestOnlyAnAuditedRequestOfAnAdminSendsATestNotification(t *testing.T) {
	w := newWorld(t)
	var sent []string
	w.api.TestReceivers = func(_ context.Context, name string) ([]apitypes.ReceiverTest, error) {
		sent = append(sent, name)
		return []apitypes.ReceiverTest{{Receiver: name, Format: "slack", Status: 404, Answer: "gone", Error: "HTTP status 404", Advice: "Fix it."}}, nil
	}
	try := func(role access.Role, field string, want int) {
		t.Helper()
		got := w.as(role, http.MethodPost, "/actions/test-receiver", `{"reason":"a test",`+field+"}")
		if got.Code != want {
			t.Errorf("%s with %s: got %d %s, want %d", role, field, got.Code, got.Body, want)
		}
	}
	const chat = `"receiver":"chat"`
	for _, role := range []access.Role{access.Metrics, access.Viewer, access.Operator} {
		try(role, chat, http.StatusForbidden)
	}
	try(access.Admin, `"receiver":""`, http.StatusBadRequest)
	try(access.Admin, `"url":"http://localhost"`, http.StatusBadRequest)
	try(access.Admin, chat, http.StatusOK)
	if log := w.as(access.Admin, http.MethodGet, "/audit", "").Body.String(); !strings.Contains(log, `"failed":"chat",`+chat) {
		t.Errorf("got the audit log %s", log)
	}

	w.api.Audit = nil
	try(access.Admin, chat, http.StatusInternalServerError)
	if !slices.Equal(sent, []string{"chat"}) {
		t.Errorf("tests were sent to %q", sent)
	}
}
