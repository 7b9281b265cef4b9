package checks

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
)

// Kubernetes gives the schedule of a CronJob to cron.ParseStandard.
func TestSchedulesHaveTheTicksOfKubernetes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var onlyKubernetes, otherDays int
	for range 3000 {
		text := randomSchedule(random)
		theirs, theirErr := cron.ParseStandard(text)
		ours, err := schedule.Parse(text, "UTC")
		_, cronErr := schedule.ParseCrontab(text, "UTC")
		switch {
		case theirErr != nil:
			t.Fatal(theirErr)
		case err != nil && (strings.Contains(err.Error(), "more than a year") || strings.Contains(err.Error(), "never fires")):
			continue
		case err != nil:
			t.Fatalf("Kubernetes takes it: %v", err)
		case cronErr != nil:
			onlyKubernetes++
		case ours.InKubernetes() != nil:
			otherDays++
			ours = ours.InKubernetes()
			respelled, err := cron.ParseStandard(ours.String())
			if err != nil {
				t.Fatalf("Kubernetes doesn't take %q, the spelling for %q: %v", ours, text, err)
			}
			compareTicks(t, ours, respelled, randomStart(random), 10)
		}
		for range 10 {
			compareTicks(t, ours, theirs, randomStart(random), 3)
		}
	}
	if onlyKubernetes < 500 || otherDays < 20 {
		t.Errorf("too few cases: only Kubernetes takes %d texts, and it reads other days from %d", onlyKubernetes, otherDays)
	}
}

func TestStepsOfKubernetesFollowItsClock(t *testing.T) {
	for _, text := range []string{"0 0/2 * * *", "30 1/1 * * ?", "0/20 2 * * *", "15 ? * * *"} {
		ours, err := schedule.Parse(text, "Europe/Berlin")
		if err != nil {
			t.Fatal(err)
		}
		theirs, err := cron.ParseStandard("TZ=Europe/Berlin " + text)
		if err != nil {
			t.Fatal(err)
		}
		compareTicks(t, ours, theirs, time.Date(2027, time.March, 27, 22, 0, 0, 0, time.UTC), 10)
		compareTicks(t, ours, theirs, time.Date(2027, time.October, 30, 22, 0, 0, 0, time.UTC), 10)
	}
}

func compareTicks(t *testing.T, ours *schedule.Schedule, theirs cron.Schedule, at time.Time, ticks int) {
	t.Helper()
	for range ticks {
		got, want := ours.Next(at), theirs.Next(at)
		if !got.Equal(want) {
			t.Fatalf("%q after %v: the tick is %v, but Kubernetes starts the job at %v", ours, at, got, want)
		}
		at = want
	}
}

func randomStart(random *rand.Rand) time.Time {
	return time.Date(2026, time.January, 1, 0, 0, random.IntN(10*365*86400), 0, time.UTC)
}

// randomSchedule returns five fields. Half of its results have only forms that Debian's cron takes too.
func randomSchedule(random *rand.Rand) string {
	ownForms := random.IntN(2) == 0
	var columns []string
	for _, f := range []cronField{
		{0, 59, nil}, {0, 23, nil}, {1, 31, nil},
		{1, 12, strings.Fields("jan FEB Mar apr may jun jul aug sep oct nov dEc")}, {0, 6, strings.Fields("SUN mon Tue wed thu fri sat")},
	} {
		var list []string
		for len(list) == 0 || random.IntN(4) == 0 {
			list = append(list, f.randomPart(random, ownForms))
		}
		columns = append(columns, strings.Join(list, ","))
	}
	return strings.Join(columns, " ")
}

type cronField struct {
	min, max int
	names    []string
}

func (f cronField) randomPart(random *rand.Rand, ownForms bool) string {
	spell := func(value int) string {
		if f.names != nil && random.IntN(3) == 0 {
			return f.names[value-f.min]
		}
		return strconv.Itoa(value)
	}
	low := f.min + random.IntN(f.max-f.min+1)
	span := spell(low) + "-" + spell(low+random.IntN(f.max-low+1))
	step := fmt.Sprint("/", 1+random.IntN(1+random.IntN(f.max+2)))
	forms := []string{"*", "*", "*" + step, spell(low), span, span + step}
	if ownForms {
		forms = append(forms, "?", "?"+step, spell(low)+step, spell(low)+step, "*-"+spell(low), fmt.Sprint("+", low), ","+spell(low))
	}
	return forms[random.IntN(len(forms))]
}
