package period

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"
	_ "time/tzdata"
)

func load(t *testing.T, name string) *time.Location {
	t.Helper()
	loc, err := time.LoadLocation(name)
	if err != nil {
		t.Fatal(err)
	}
	return loc
}

func TestVectors(t *testing.T) {
	var vectors struct {
		Seconds     map[string]time.Duration
		Invalid     []string
		Ends, Zones []struct {
			Zone, Period, Why, Text string
			Start, End              time.Time
		}
	}
	data, err := os.ReadFile("testdata/periods.json")
	if err == nil {
		err = json.Unmarshal(data, &vectors)
	}
	if err != nil || len(vectors.Ends) == 0 {
		t.Fatal("no vectors:", err)
	}
	for text, want := range vectors.Seconds {
		if got, err := Parse(text); got != want*time.Second {
			t.Errorf("Parse(%q) = %v, %v", text, got, err)
		}
	}
	for _, text := range vectors.Invalid {
		if _, err := Parse(text); err == nil {
			t.Errorf("Parse accepts %q", text)
		}
	}
	for _, v := range vectors.Ends {
		if got := End(vectors.Seconds[v.Period]*time.Second, v.Start, load(t, v.Zone)); !got.Equal(v.End) {
			t.Errorf("%+v: got %v", v, got)
		}
	}
	for _, v := range vectors.Zones {
		if got := Zone(v.Start, load(t, v.Zone)); got != v.Text {
			t.Errorf("got %q, want %q", got, v.Text)
		}
	}
}

func TestAYearOfCronSkipsNoHourAndRepeatsNoDay(t *testing.T) {
	for _, name := range []string{"Europe/Berlin", "America/Havana", "America/Santiago", "America/Nuuk", "Australia/Lord_Howe", "Pacific/Chatham", "Antarctica/Troll"} {
		loc := load(t, name)
		for _, length := range []time.Duration{45 * time.Minute, time.Hour, 90 * time.Minute, 2 * time.Hour, Day, Week} {
			var last, lastEnd time.Time
			var done [60]time.Time // the stored end of an hourly job at each minute
			for now := time.Date(2025, 1, 2, 0, 0, 0, 0, loc); now.Year() == 2025; now = now.Add(15 * time.Minute) {
				end := End(length, now, loc)
				switch same := now.Before(lastEnd); {
				case !end.After(now) || same && !end.Equal(lastEnd):
					t.Fatalf("%s, %v: periods overlap at %v", name, length, now)
				case length == Day && same != (now.Day() == last.Day()):
					t.Fatalf("%s: the period is not the date at %v", name, now)
				case length == time.Hour && now.Before(done[now.Minute()]):
					t.Fatalf("%s: an hourly job is skipped at %v", name, now)
				}
				last, lastEnd, done[now.Minute()] = now, end, end
			}
		}
	}
}

func TestAnUnknownTZDoesNotBecomeUTC(t *testing.T) {
	for tz, ok := range map[string]bool{"": true, ":UTC": true, "UTC0": true, "Etc/UTC": true, "Europe/Berlni": false, "UTC+3": false, "CET-1CEST,M3.5.0,M10.5.0/3": false} {
		if err := checkLoaded(time.FixedZone("UTC", 0), tz); (err == nil) != ok {
			t.Errorf("TZ=%q: %v", tz, err)
		}
	}
}

func TestAZoneHasItsRealNameOrNone(t *testing.T) {
	link := filepath.Join(t.TempDir(), "localtime")
	if err := os.Symlink("../usr/share/zoneinfo/Asia/Tokyo", link); err != nil {
		t.Skip(err)
	}
	for name, want := range map[string]string{link: "Asia/Tokyo", "/usr/share/zoneinfo/posix/Japan": "Japan", link + ".copy": "", "Etc/UTC": "", "two words": ""} {
		if got := Zone(time.Unix(0, 0), time.FixedZone(name, 9*3600)); got != want+" +09:00/+09:00" {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("15m", int32(-7))
	f.Fuzz(func(t *testing.T, text string, unix int32) {
		if length, err := Parse(text); err == nil {
			now := time.Unix(int64(unix), 0)
			if left := End(length, now, time.UTC).Sub(now); left <= 0 || left > length {
				t.Fatalf("the period ends after %v", left)
			}
		}
	})
}
