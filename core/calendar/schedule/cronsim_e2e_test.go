//go:build e2e

package schedule

import (
	"encoding/json"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// cronsim 2.8 is wrong for a star in the minute or hour where a change skips midnight, or isn't by whole hours at a
// full hour: it invents ticks, omits them, or loops forever. The tests with cron and with a walking clock have these cases.
var onlyFixedTimes = []string{"America/Santiago", "America/Havana", "Africa/Cairo", "Australia/Lord_Howe", "Pacific/Chatham"}

// question asks cronsim for the ticks after From, up to the first one after Until.
type question struct {
	Schedule, Zone string
	From, Until    int64
}

func TestTicksAgreeWithCronsim(t *testing.T) {
	const cases = 10_000
	python := filepath.Join(testenv.Venv(t, "cronsim==2.8"), "python")
	random := rand.New(rand.NewPCG(1, 1))

	var questions []question
	var periods []Period
	for len(questions) < cases {
		s := randomSchedule(t, random)
		text, zone := s.String(), s.Zone().String()
		if !s.lines[0].fixedTime && slices.Contains(onlyFixedTimes, zone) {
			continue
		}
		at := randomTime(random, s.Zone())
		p, err := s.PeriodAt(at)
		if err != nil {
			continue // daylight saving skips a yearly time
		}
		// cronsim can't start inside a repeated hour, so it walks there from before the tick.
		questions = append(questions, question{text, zone, p.Tick.Add(-3 * time.Hour).Unix(), at.Unix()})
		periods = append(periods, p)
	}

	acrossChange := 0
	for i, ticks := range askCronsim(t, python, questions) {
		q, p := questions[i], periods[i]
		want := []int64{p.Tick.Unix(), p.Next.Unix()}
		got := ticks[max(0, len(ticks)-2):]
		if !slices.Equal(got, want) {
			t.Errorf("%+v: from %v to %v, that is %v, but cronsim has %v", q, p.Tick, p.Next, want, got)
		}
		if offsetAt(p.Tick, p.Tick.Location()) != offsetAt(p.Next, p.Next.Location()) {
			acrossChange++
		}
	}
	t.Logf("%d of %d periods contain a change of the local time", acrossChange, cases)
	if acrossChange < cases/4 {
		t.Errorf("only %d periods contain a change of the local time", acrossChange)
	}
}

func askCronsim(t *testing.T, python string, questions []question) [][]int64 {
	encoded, err := json.Marshal(questions)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "cases.json")
	err = os.WriteFile(file, encoded, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	var answers [][]int64
	err = json.Unmarshal([]byte(testenv.Run(t, ".", nil, python, "testdata/ticks.py", file)), &answers)
	if err != nil || len(answers) != len(questions) {
		t.Fatalf("%d answers to %d questions: %v", len(answers), len(questions), err)
	}
	return answers
}
