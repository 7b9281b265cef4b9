package schedule

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestSeveralSchedulesHaveTheTicksOfEach(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 100 {
		a := randomSchedule(t, random)
		b := mustParse(t, randomSchedule(t, random).String(), a.Zone().String())
		both := mustParse(t, Join(a.String(), b.String()), a.Zone().String())
		at := randomTime(random, a.Zone())
		tick := slices.MaxFunc([]time.Time{a.Latest(at), b.Latest(at)}, time.Time.Compare)
		next := slices.MinFunc([]time.Time{a.Next(at), b.Next(at)}, time.Time.Compare)
		got, err := both.PeriodAt(at)
		if err != nil || !got.Tick.Equal(tick) || !got.Next.Equal(next) {
			t.Fatalf("%q at %v: %v, %v; want %v to %v", both, at, got, err, tick, next)
		}
	}
}

func TestAPartWithoutTicksLeavesThoseOfTheOthers(t *testing.T) {
	for _, text := range []string{"* 2 8-14 3 */7; @daily", "@daily; * 2 8-14 3 */7"} {
		got, err := mustParse(t, text, "America/New_York").PeriodAt(instant(t, "2027-06-01T12:00:00Z"))
		if err != nil || got.Next.Sub(got.Tick) != day {
			t.Errorf("%s: %v, %v; want a day", text, got, err)
		}
	}
}

func TestOrderSpellingAndRepeatsDoNotCount(t *testing.T) {
	now := instant(t, "2027-01-01T00:00:00Z")
	for _, c := range []struct {
		a, b           string
		includes, same bool
	}{
		{"@daily; 30 14 * * 1", "30 14 * * mon;0 0 * * *;@midnight", true, true},
		{"@daily; 0 0 * * *", "@daily", true, true},
		{"@daily; 30 14 * * 1", "0 0 * * *", true, false},
		{"@daily", "@daily; 30 14 * * 1", false, false},
		{"@daily; 30 14 * * 1", "@daily; 30 14 * * 2", false, false},
	} {
		a, b := mustParse(t, c.a, "Europe/Berlin"), mustParse(t, c.b, "Europe/Paris")
		if a.Includes(b, now) != c.includes || a.Same(b, now) != c.same || (a.ID() == b.ID()) != c.same {
			t.Errorf("%+v: Includes is %v, Same is %v, and the IDs are %d and %d", c, a.Includes(b, now), a.Same(b, now), a.ID(), b.ID())
		}
	}
}

func TestTextAndWordsOfSeveralSchedules(t *testing.T) {
	s := mustParse(t, " 0  2 * * *;30 14 * * 1 ; 0 2 * * *;00 02 * * *", "UTC")
	if s.String() != "0 2 * * *; 30 14 * * 1; 00 02 * * *" || s.Words() != "every day at 02:00; and at 14:30 on Monday" {
		t.Errorf("got %q, %q", s, s.Words())
	}
}

func TestTheLimitCountsTheTextThatRecordsStore(t *testing.T) {
	text := strings.Repeat("0", MaxLength-len(" * * * *;@daily")) + " * * * *;@daily"
	_, err := Parse(text, "UTC")
	if err == nil || !strings.Contains(err.Error(), "257 bytes") {
		t.Errorf("got %v, want an error that counts the space after the separator", err)
	}
}

func TestJoin(t *testing.T) {
	for texts, want := range map[string]string{
		" 0  2 * * * ":                     " 0  2 * * * ",
		"@daily|@daily":                    "@daily",
		"|@daily":                          "@daily",
		"@weekly;@daily| @hourly ; @daily": "@weekly; @daily; @hourly",
	} {
		got := Join(strings.Split(texts, "|")...)
		if got != want {
			t.Errorf("%q: %q, want %q", texts, got, want)
		}
	}
}
