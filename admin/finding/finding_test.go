package finding

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

func TestEachKindInTheHealthHasANameAndASectionOfTheManual(t *testing.T) {
	for _, k := range Kinds() {
		isInHealth := k.Level != Listed && k.Level != Incident
		isClause := k.Level == Listed && k.Name == "" && k.Says != "" // it only follows another finding
		if k.Title == "" && !isClause || isInHealth && (k.Name == "" || k.Topic == "") {
			t.Errorf("got %+v", k)
		}
		if k.AllowsRestart && k.Code == "" {
			t.Errorf("a command can't recognize %s", k.Name)
		}
	}
}

func TestTheConsoleGetsNoRawMaterialAndUsersTextStaysText(t *testing.T) {
	f := Finding{Kind: &Kind{Words: Words{
		Says:   "{who} failed for {lasted} at {at}{error}",
		Advice: "Run `ticketing locks stop {key}`, or see \"crontab -l | ticketing crontab check\".",
	}}, Facts: Facts{
		"who": Name("web {key}"), "lasted": 90 * time.Second, "at": time.Unix(0, 0), "error": Original("dial tcp"),
		"key": Private{Fact: "a`b", Public: Hidden},
	}}
	want := apitypes.Notice{
		Message: "web {key} failed for 1m30s at 1970-01-01T00:00:00Z: dial tcp",
		Hint:    "Run ticketing locks stop a`b, or see \"crontab -l | ticketing crontab check\".",
		Summary: "web {key} failed for 1 min 30 s at 00:00 UTC on 1 January 1970.", Detail: "dial tcp",
		Advice: []apitypes.Step{
			{Text: "Run ", Command: "ticketing locks stop a`b"},
			{Text: ", or see ", Command: "crontab -l | ticketing crontab check"}, {Text: "."},
		},
	}
	want.WithoutKeys = &apitypes.Notice{Message: want.Message, Hint: strings.Replace(want.Hint, "a`b", Hidden, 1)}
	if got := f.Notice(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}
