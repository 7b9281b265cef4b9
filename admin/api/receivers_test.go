package api

import (
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
)

var (
	opsReceiver     = config.Receiver{Name: "ops", Format: config.FormatSlack}
	billingReceiver = config.Receiver{Name: "billing", Format: config.FormatPagerDuty, Namespaces: []string{"billing/"}}
	dataReceiver    = config.Receiver{Name: "data", Format: config.FormatTeams, Namespaces: []string{"data/"}}
)

func TestOverviewSaysWhoIsToldAndStaysHealthy(t *testing.T) {
	inCalmWorld(t, func(t *testing.T, w *world) {
		for _, c := range []struct {
			receivers []config.Receiver
			heartbeat bool
			want      string
		}{
			{nil, false, "nobody: no receiver is set; no heartbeat"},
			{[]config.Receiver{opsReceiver, dataReceiver}, true, "ops (slack), data (teams, some namespaces); the heartbeat is on"},
			{[]config.Receiver{dataReceiver}, false,
				"data (teams, some namespaces); no receiver is set for other jobs or the server's health; no heartbeat"},
		} {
			w.api.Receivers = func() ([]config.Receiver, bool) { return c.receivers, c.heartbeat }
			var o apitypes.Overview
			w.get("/overview", &o)
			isCalm := o.Health.State == apitypes.StateHealthy && len(o.Health.Warnings) == 0 && o.Attention.AllClear != ""
			if o.Notifies != c.want || o.HasReceivers != (c.receivers != nil) || !isCalm {
				t.Errorf("got %q and %+v, want %q", o.Notifies, o.Health, c.want)
			}
		}
	})
}

func TestATeamSeesOnlyItsOwnReceivers(t *testing.T) {
	for want, receivers := range map[string][]config.Receiver{
		"nobody: your namespaces have no receiver":               {dataReceiver},
		"billing (pagerduty); no receiver is set for shop/":      {billingReceiver, dataReceiver},
		"billing (pagerduty), the receivers of the whole server": {opsReceiver, billingReceiver, dataReceiver},
	} {
		a := statusRoutes{StatusConfig: new(StatusConfig)}
		a.Receivers = func() ([]config.Receiver, bool) { return receivers, true }
		o := apitypes.Overview{Team: &apitypes.Team{Manages: []string{"billing/", "shop/"}}}
		a.addReceivers(&o)
		if o.Team.Notifies != want || o.Team.HasReceivers != (len(receivers) > 1) {
			t.Errorf("got %q, want %q", o.Team.Notifies, want)
		}
	}
}
