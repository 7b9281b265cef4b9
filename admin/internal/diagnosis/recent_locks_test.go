package diagnosis

import (
	"testing"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/service"
)

func TestEveryFinalRejectionIsAProblem(t *testing.T) {
	for _, reason := range filtered(service.Refusals(), service.Refusal.Final) {
		t.Run(reason.String(), func(t *testing.T) {
			p := newHour()
			p.Others.Events = []history.Event{{At: 1000 * atSecond(60), Kind: events.Rejected, Key: "sync", Text: reason.String()}}
			wantRows(t, p, "!Requests rejected")
		})
	}
}
