package schedule

import (
	"strings"
	"testing"
	"time"
)

func mustParse(t testing.TB, text, zone string) *Schedule {
	t.Helper()
	s, err := Parse(text, zone)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func instant(t testing.TB, text string) time.Time {
	t.Helper()
	at, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		t.Fatal(err)
	}
	return at
}

func TestTicksFollowEachOther(t *testing.T) {
	for _, c := range []struct{ name, text, zone, ticks string }{
		{"weekdays", "0 2 * * 1-5", "UTC", "2027-01-01T02:00:00Z 2027-01-04T02:00:00Z 2027-01-05T02:00:00Z"},
		{"either day field", "0 0 13 * fri", "UTC", "2027-01-08T00:00:00Z 2027-01-13T00:00:00Z 2027-01-15T00:00:00Z"},
		{"both day fields after a leading star", "0 0 */2 * fri", "UTC", "2027-01-01T00:00:00Z 2027-01-15T00:00:00Z 2027-01-29T00:00:00Z"},
		{"a later star is no leading one", "0 0 1,* * fri", "UTC", "2027-01-01T00:00:00Z 2027-01-02T00:00:00Z"},
		{"Sunday as 7", "0 0 * * 6-7", "UTC", "2027-01-02T00:00:00Z 2027-01-03T00:00:00Z 2027-01-09T00:00:00Z"},
		{"a backward range is empty", "0 22-2,5 * * *", "UTC", "2027-01-01T05:00:00Z 2027-01-02T05:00:00Z"},
		{"one empty day field", "0 0 1 * fri-mon", "UTC", "2027-01-01T00:00:00Z 2027-02-01T00:00:00Z"},
		{"a step beyond the range", "*/100 * * * *", "UTC", "2027-01-01T00:00:00Z 2027-01-01T01:00:00Z"},
		{"short months", "0 0 31 * *", "UTC", "2027-01-31T00:00:00Z 2027-03-31T00:00:00Z"},
		{"leap year", "@yearly", "Asia/Kathmandu", "2028-01-01T00:00:00+05:45 2029-01-01T00:00:00+05:45"},
		{"53 weeks", "0 0 1-7 1 */7", "UTC", "2023-01-01T00:00:00Z 2024-01-07T00:00:00Z"},
		{"a skipped time", "30 2 * * *", "Europe/Berlin", "2027-03-27T02:30:00+01:00 2027-03-28T03:00:00+02:00 2027-03-29T02:30:00+02:00"},
		{"skipped times are one tick", "0,30 2,3 * * *", "Europe/Berlin", "2027-03-27T03:30:00+01:00 2027-03-28T03:00:00+02:00 2027-03-28T03:30:00+02:00"},
		{"a repeated time", "30 2 * * *", "Europe/Berlin", "2027-10-31T02:30:00+02:00 2027-11-01T02:30:00+01:00"},
		{"a star skips with the clock", "30 * * * *", "Europe/Berlin", "2027-03-28T01:30:00+01:00 2027-03-28T03:30:00+02:00"},
		{"a star repeats with the clock", "*/30 2 * * *", "Europe/Berlin", "2027-10-31T02:00:00+02:00 2027-10-31T02:30:00+02:00 2027-10-31T02:00:00+01:00 2027-10-31T02:30:00+01:00"},
		{"a skipped midnight", "@daily", "America/Santiago", "2027-09-04T00:00:00-04:00 2027-09-05T01:00:00-03:00 2027-09-06T00:00:00-03:00"},
		{"half an hour", "15 2 * * *", "Australia/Lord_Howe", "2027-10-02T02:15:00+10:30 2027-10-03T02:30:00+11:00"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, ticks := mustParse(t, c.text, c.zone), strings.Fields(c.ticks)
			for i := range len(ticks) - 1 {
				tick, next := instant(t, ticks[i]), instant(t, ticks[i+1])
				for _, at := range []time.Time{tick, tick.Add(1), tick.Add(next.Sub(tick) / 2), next.Add(-1)} {
					got, err := s.PeriodAt(at)
					if err != nil || !got.Tick.Equal(tick) || !got.Next.Equal(next) {
						t.Errorf("at %v: %v, %v; want %v to %v", at, got, err, tick, next)
					}
				}
			}
		})
	}
}

func TestAnEarlyStartBelongsToTheComingTick(t *testing.T) {
	for _, c := range []struct{ text, start, tick string }{
		{"@daily", "01T23:59:00", "02T00:00:00"},
		{"@daily", "01T23:58:59.999", "01T00:00:00"},
		{"57 23 * * *", "02T00:03:00", "01T23:57:00"},
		{"* * * * *", "01T10:00:54", "01T10:01:00"},
		{"* * * * *", "01T10:00:53.999", "01T10:00:00"},
		{"0,1 10 * * *", "01T09:59:00", "01T10:00:00"}, // the gap before the tick counts
		{"0,1 10 * * *", "01T10:00:30", "01T10:00:00"},
	} {
		const january = "2027-01-"
		got, err := mustParse(t, c.text, "UTC").PeriodOfStart(instant(t, january+c.start+"Z"))
		if err != nil || !got.Tick.Equal(instant(t, january+c.tick+"Z")) || !got.Next.After(got.Tick) {
			t.Errorf("%s, started at %s: %v, %v; want the tick %s", c.text, c.start, got, err, c.tick)
		}
	}
}

func TestErrorsSayWhatToDo(t *testing.T) {
	for text, want := range map[string]string{
		"":                          "expected 5 fields",
		"0":                         "write it in quotes",
		"0 0 2 * * 1":               "leave out seconds",
		"0 2 1":                     "write all five",
		"0 0 2 * * *":               "found 6",
		"TZ=UTC 0 2 * *":            `leave out TZ=, and give "UTC" to --zone`,
		"CRON_TZ=Asia/Tokyo @daily": `give "Asia/Tokyo" to --zone`,
		"@daily;":                   "expected 5 fields",
		"@daily; 0 24 * * *":        `invalid schedule "0 24 * * *"`,
		"@reboot":                   "without a schedule",
		"@DAILY":                    "use @hourly, @daily",
		"@every 5m":                 "such as '0 * * * *' for each hour, or use --once-per",
		"60 * * * *":                `invalid minute "60": use 0 to 59`,
		"0 24 * * *":                `invalid hour "24"`,
		"0 0 0 * *":                 "use 1 to 31",
		"0 0 L * *":                 "invalid day of month",
		"0/5 0 *,32 * *":            `invalid day of month "32"`,
		"0 0 * * 5#2":               "invalid day of week",
		"0 0 * * monday":            "three letters such as mon",
		", * * * *":                 `invalid minute ""`,
		"*/0 * * * *":               "invalid step",
		"*/99999999999999 * * * *":  "invalid step",
		"60/10 * * * *":             `invalid minute "60"`,
		"0 22-2 * * *":              `backward range in hour "22-2"`,
		"0 0 * * mon-sun":           "write Sunday as 7",
		"0 0 30 2 *":                "never fires",
		"0 0 29 2 *":                "more than a year",
		"0 0 13 * */7":              "that every year has. Kubernetes reads other days from it: for those, write '0 0 13 * 0-6/7'",
		strings.Repeat("1,", 200):   "the limit is 256",
	} {
		_, err := Parse(text, "UTC")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v; want %q", text, err, want)
		}
	}
}

func TestOnlyNamesOfZonesAreAccepted(t *testing.T) {
	for _, name := range []string{"", "Local", "localtime", "Europe", "Europe/Nowhere", "Europe//Berlin", "/etc/localtime", "../UTC", "right/UTC", "+02:00", strings.Repeat("A", 65)} {
		_, err := Parse("@daily", name)
		if err == nil || !strings.Contains(err.Error(), "time zone") {
			t.Errorf("%q: %v; want an error about the zone", name, err)
		}
	}
	for name, want := range map[string]string{"Etc/UTC": "UTC", "posix/Europe/Berlin": "Europe/Berlin", "Etc/GMT+5": "Etc/GMT+5", "America/Argentina/Salta": "America/Argentina/Salta"} {
		got := mustParse(t, "@daily", name).Zone().String()
		if got != want {
			t.Errorf("%q is %q, want %q", name, got, want)
		}
	}
}

func TestAScheduleThatDaylightSavingAlwaysSkipsHasNoPeriod(t *testing.T) {
	s := mustParse(t, "* 2 8-14 3 */7", "America/New_York")
	_, err := s.PeriodOfStart(instant(t, "2027-06-01T00:00:00Z"))
	if err == nil || !strings.Contains(err.Error(), "daylight saving") {
		t.Errorf("got %v, want an error that names daylight saving", err)
	}
}

func TestSameIgnoresSpelling(t *testing.T) {
	for _, c := range []struct {
		a, zoneA, b, zoneB string
		same               bool
	}{
		{"@daily", "Asia/Calcutta", "0  0 * * *", "Asia/Kolkata", true},
		{"0 2 * * mon-fri", "UTC", "00 02 * * 1,2,3,4,5", "Etc/UTC", true},
		{"0 0 1-31 * 1", "UTC", "@daily", "UTC", true},
		{"0 0-23 * * *", "UTC", "@hourly", "UTC", true},
		{"0 0-23 * * *", "Europe/Berlin", "@hourly", "Europe/Berlin", false},
		{"0 0 */2 * 1", "UTC", "0 0 1-31/2 * 1", "UTC", false},
		{"@daily", "Europe/London", "@daily", "UTC", false},
		{"@daily", "America/Havana", "@daily", "America/New_York", false}, // they change at different hours
		{"@daily", "UTC", "@weekly", "UTC", false},
	} {
		a, b := mustParse(t, c.a, c.zoneA), mustParse(t, c.b, c.zoneB)
		now := instant(t, "2027-01-01T00:00:00Z")
		if a.Same(b, now) != c.same || b.Same(a, now) != c.same {
			t.Errorf("%+v: got the opposite", c)
		}
	}
}

func TestWords(t *testing.T) {
	for text, want := range map[string]string{
		"* * * * *":            "every minute",
		"*/15 * * * *":         "every 15 minutes",
		"*/25 * * * *":         "every hour at minutes 0, 25 and 50",
		"@hourly":              "every hour on the hour",
		"5 */2 * * *":          "every 2 hours at minute 5",
		"@daily":               "every day at 00:00",
		"30 2,14 * * *":        "every day at 02:30 and 14:30",
		"0 2 * * 1-5":          "at 02:00 on Monday to Friday",
		"0 2 * * 0,6":          "at 02:00 on Saturday and Sunday",
		"*/10 9-17 * * 1-5":    "every 10 minutes from 09:00 to 17:50 on Monday to Friday",
		"0 9-17 * * *":         "every hour from 09:00 to 17:00",
		"*/5 0-5,22,23 * * *":  "every 5 minutes during hours 0 to 5, 22 and 23",
		"7 */5 * * *":          "every day at minute 7 of hours 0, 5, 10, 15 and 20",
		"@monthly":             "at 00:00 on day 1 of the month",
		"0 0 1,15 jan,jul *":   "at 00:00 on days 1 and 15 of January and July",
		"0 0 * 6-8 *":          "at 00:00 on every day in June to August",
		"0 0 13 * fri":         "at 00:00 on day 13 of the month, and also on Friday",
		"0 0 13 dec fri":       "at 00:00 on day 13 of December, and also on Friday in December",
		"0 0 1-7 * */7":        "at 00:00 on days 1 to 7 of the month, but only on Sunday",
		"0 0 1 * fri-mon":      "at 00:00 on day 1 of the month",
		"0 22-2,5 * * sun-sat": "every day at 05:00",
	} {
		got := mustParse(t, text, "UTC").Words()
		if got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("0 2 * * 1-5", "Europe/Berlin", int64(1806195600))
	f.Add("*/7,3 1-4/2 */2 jan-MAR,12 fri-7", "Australia/Lord_Howe", int64(1822491000))
	f.Add("0 0 9-1 * 1", "Pacific/Apia", int64(1325239200))
	f.Add("0/5 +1,,? */2 ? 1/2; 0 0 */2 * 3;@daily", "Europe/Berlin", int64(1806195600))
	f.Add("@yearly", "UTC", int64(1<<63-1))
	f.Add("* 2 8-14 3 */7", "America/New_York", int64(-1<<63))
	f.Fuzz(func(t *testing.T, text, zone string, unix int64) {
		s, err := Parse(text, zone)
		if err != nil {
			return
		}
		again := mustParse(t, s.String(), s.Zone().String())
		if again.Words() != s.Words() {
			t.Fatalf("%q became %q", s.Words(), again.Words())
		}
		other := s.InKubernetes()
		if other != nil && other.InKubernetes() != nil {
			t.Fatalf("Kubernetes reads other days from %q", other)
		}
		at := time.Unix(unix, 0)
		p, err := s.PeriodAt(at)
		if err != nil {
			return
		}
		if p.Tick.After(at) || !p.Next.After(at) {
			t.Fatalf("%v doesn't contain %v", p, at)
		}
		if !inRange(p.Tick) || !inRange(p.Next) {
			return
		}
		if !s.Next(p.Tick).Equal(p.Next) || !s.Latest(p.Next.Add(-1)).Equal(p.Tick) || !s.Latest(p.Next).Equal(p.Next) {
			t.Fatalf("the searches forwards and backwards disagree about %v", p)
		}
	})
}

func BenchmarkParse(b *testing.B) {
	for b.Loop() {
		mustParse(b, "0 2 * * 1-5", "Europe/Berlin")
	}
}

func BenchmarkPeriodOfStart(b *testing.B) {
	s, at := mustParse(b, "0 2 * * 1-5", "Europe/Berlin"), instant(b, "2027-01-04T01:00:01Z")
	for b.Loop() {
		_, err := s.PeriodOfStart(at)
		if err != nil {
			b.Fatal(err)
		}
	}
}
