package inspectcmd

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/logs"
)

func rangeOf(since, until string, now time.Time) (from, to time.Time, err error) {
	var r timeRange
	for flag, text := range map[*pastTime]string{&r.since: since, &r.until: until} {
		if text == "" {
			continue
		}
		if err := flag.Set(text); err != nil {
			return from, to, err
		}
	}
	return r.resolve(now)
}

func TestTimeRanges(t *testing.T) {
	now := time.Date(2030, 5, 9, 12, 5, 0, 0, time.Local)
	earlier := now.Add(-2 * time.Hour)
	for _, test := range [][3]string{
		{"", "", "09 11:05:00 to 09 12:05:00"},
		{"15m", "now", "09 11:50:00 to 09 12:05:00"},
		{"2 hours ago", "1h", "09 10:05:00 to 09 11:05:00"},
		{"9:00", "09:10:30", "09 09:00:00 to 09 09:10:30"},
		{"12:00", "12:10", "09 12:00:00 to 09 12:05:00"},
		{"13:00", "13:10", "08 13:00:00 to 08 13:10:00"},
		{"23:50", "00:10", "08 23:50:00 to 09 00:10:00"},
		{"", "10:00", "09 09:00:00 to 09 10:00:00"},
		{"2030-05-07", "2030-05-08T06:00", "07 00:00:00 to 08 06:00:00"},
		{"2030-05-07 12:00", "12:10", "07 12:00:00 to 07 12:10:00"},
		{earlier.UTC().Format(time.RFC3339), fmt.Sprint("@", earlier.Unix()+1), "09 10:05:00 to 09 10:05:01"},
		{"12:00", "11:00", "must be before --until"},
		{"5m", "10m", "must be before --until"},
		{"2030-05-10", "", "in the future"},
		{"31d", "", "at most 30d ago"},
		{"15", "", "add a unit"},
		{"12:60", "", "such as 12:00"},
		{"2030-02-30", "", "2030-02-30 is not a valid date"},
		{"9:00 to 9:10", "9:20", "two ends"},
		{"", "-5m", "such as 12:00"},
		{"@x", "", "such as 12:00"},
	} {
		from, to, err := rangeOf(test[0], test[1], now)
		got := from.Format("02 15:04:05") + " to " + to.Format("02 15:04:05")
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, test[2]) {
			t.Errorf("%q: got %s", test, got)
		}
	}
}

// The console's tests read the same table. A case without "to" is a single time. The console refuses a case with
// "command_warns", while the command warns and goes on.
func TestTheTableOfTimes(t *testing.T) {
	var groups []struct {
		Zone  string
		Now   time.Time
		Cases []struct {
			Text, Refused string
			From, To      time.Time
			Warns         bool `json:"command_warns"`
		}
	}
	data, err := os.ReadFile("testdata/times.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(data, &groups); err != nil {
		t.Fatal(err)
	}
	for _, group := range groups {
		zone, err := time.LoadLocation(group.Zone)
		if err != nil {
			t.Fatal(err)
		}
		now := group.Now.In(zone)
		for _, c := range group.Cases {
			var r timeRange
			var from, to time.Time
			var warning strings.Builder
			err := r.since.Set(c.Text)
			if err == nil {
				from, to, err = r.resolve(now)
			}
			r.warn(&warning)
			if c.To.IsZero() || c.To.After(now) {
				c.To = now
			}
			isRight := err == nil && warning.Len() == 0 && from.Equal(c.From) && to.Equal(c.To)
			if c.Warns {
				isRight = err == nil && strings.Contains(warning.String(), c.Refused)
			} else if c.Refused != "" {
				isRight = err != nil && strings.Contains(err.Error(), c.Refused)
			}
			if !isRight {
				t.Errorf("%q in %s: got %v to %v, %v %s", c.Text, zone, from, to, err, &warning)
			}
		}
	}
}

// Each line has --since, --until, and the range that 0.9.0 read from them. Never regenerate the file.
func TestAcceptedTimesKeepTheirMeaningExceptForTheLastDay(t *testing.T) {
	data, errFile := os.ReadFile("testdata/times-0.9.0.tsv")
	zone, errZone := time.LoadLocation("Europe/Berlin")
	if errFile != nil || errZone != nil {
		t.Fatal(errFile, errZone)
	}
	now := time.Date(2027, 1, 3, 21, 30, 0, 0, zone)
	endsWithDate := regexp.MustCompile(`( to | - |–| until )(2026-12-30|1 Jan|Saturday|yesterday|today|2 Jan UTC)$`)
	for line := range strings.Lines(string(data)) {
		f := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		wantFrom, wantTo := millisOf(f[2]), millisOf(f[3])
		if endsWithDate.MatchString(f[0]) {
			wantTo = min(wantTo+24*units.MillisOf(time.Hour), units.UnixMillis(now))
		}
		from, to, err := rangeOf(f[0], f[1], now)
		if err != nil || units.UnixMillis(from) != wantFrom || units.UnixMillis(to) != wantTo {
			t.Errorf("%q: got %v to %v, %v", f, from, to, err)
		}
	}
}

func TestAPrintedTimeCanBePasted(t *testing.T) {
	want := time.Date(2027, 1, 1, 20, 25, 5, 0, time.UTC)
	layouts := []string{
		time.DateTime, time.DateTime + " MST", time.TimeOnly, "15:04:05.000", time.RFC3339, time.RFC3339Nano,
		"2006-01-02T15:04:05", "2006-01-02T15:04:05.000Z07:00", time.RFC1123, time.RFC1123Z, time.UnixDate,
	}
	for name, minutes := range map[string]int{"CET": 60, "-03": -180, "+0545": 345, "ChST": 600, "UTC": 0} {
		local := want.In(time.FixedZone(name, minutes*60))
		for _, layout := range layouts {
			text := local.Format(layout)
			if got, _, err := rangeOf(text, "", local.Add(time.Hour)); err != nil || !got.Equal(want) {
				t.Errorf("%s in %s: got %s, %v", text, name, got, err)
			}
		}
		for _, format := range []string{config.LogText, config.LogJSON} {
			var line strings.Builder
			record := slog.NewRecord(local, slog.LevelWarn, "job run failed", 0)
			record.Add("key", "backup", "ended", want.Add(-time.Minute))
			err := logs.New(&line, format, slog.LevelInfo).Handler().Handle(t.Context(), record)
			got, _, errRange := rangeOf(line.String(), "", want.Add(time.Hour))
			if err != nil || errRange != nil || !got.Equal(want) {
				t.Errorf("%s: got %s, %v, %v", &line, got, err, errRange)
			}
		}
	}
}

func TestOnlyASingleDurationEndsNow(t *testing.T) {
	for text, want := range map[string]bool{"30m": true, "30m to 27m": false, "12:00": false} {
		var r timeRange
		err := r.since.Set(text)
		if err != nil || r.endsNow() != want {
			t.Errorf("%q: got %v, %v", text, r.endsNow(), err)
		}
	}
}

func FuzzTimeRange(f *testing.F) {
	f.Add("12:00", "5m")
	f.Add("Tue 7 May, 9:00 to 9:03 pm CET", "")
	f.Add("2030-05-07T12:00:00+01:00", "@1904500000")
	f.Add(`time=2030-05-07T12:00:00.250Z level=WARN msg="job run failed"`, "")
	f.Fuzz(func(t *testing.T, since, until string) {
		now := time.Date(2030, 5, 9, 12, 5, 0, 0, time.Local)
		from, to, err := rangeOf(since, until, now)
		if err == nil && (!from.Before(to) || to.After(now) || now.Sub(from) > maxLookBack) {
			t.Errorf("got %v to %v", from, to)
		}
	})
}

func TestProfileAsksAboutAPastTime(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		from := time.Now().Add(-time.Hour)
		to := from.Add(10 * time.Minute)
		f.Node("a").Answers["/contention?from="+unixMillis(from)+"&to="+unixMillis(to)] = apitypes.Contention{Waiting: apitypes.Waiting{Waits: 42}}
		r := f.Run("profile", "--since", from.Format("15:04"), "--until", to.Format("15:04"), "--node", "a.example:5226")
		if !strings.Contains(r.Stdout, "42 waits ended") {
			t.Errorf("got %v", r)
		}
	})
}
