package inspectcmd

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/observe/recent"
)

func TestStatusPrintsTheRowsOfOverviewWithWholeKeys(t *testing.T) {
	key := strings.Repeat("k", 128)
	var hour lastHour
	err := json.Unmarshal([]byte(`{"rows": [
		{"kind": "job", "title": "Job failed", "where": "backup", "summary": "printed below", "current": true, "concern": {}},
		{"title": "Locks expired", "where": "`+key+`", "who": "web-*", "summary": "It was \u001b[2J.", "to_ms": 61000, "count": 2, "unit": "lock"},
		{"title": "Fewer requests", "where": "order:*", "summary": "They fell.", "neutral": true, "to_ms": 1000}
	], "gaps": [{"from_ms": 0, "to_ms": 5000, "text": "Records are missing."}]}`), &hour)
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	hour.printProblems(&got, time.UTC)
	want := `
PROBLEMS IN THE LAST HOUR (UTC)
now       Job failed: backup
00:01:01  Locks expired:
          ` + key + `
          (web-*), 2 locks
          It was \x1b[2J.

OTHER CHANGES (UTC)
00:00:01  Fewer requests: order:*
          They fell.

NOT KNOWN (UTC)
00:00:00  to 00:00:05: Records are missing.
`
	if got.String() != want {
		t.Errorf("got:%s\nwant:%s", &got, want)
	}
}

func TestStatusOfABusyHealthyServerSaysWhatWasNotChecked(t *testing.T) {
	h := lastHour{Gaps: []recent.Gap{{To: 5000, Text: "Holds weren't checked.", Partial: true}}}
	var got strings.Builder
	h.printProblems(&got, time.UTC)
	want := "\nNO PROBLEMS FOUND IN THE LAST HOUR, PARTLY CHECKED (UTC)\n00:00:00  to 00:00:05: Holds weren't checked.\n"
	if got.String() != want {
		t.Errorf("got:%s\nwant:%s", &got, want)
	}
}
