package browser

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

func TestAConflictAndARecordFromTheFutureAreShownAndReset(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	future := pastJob{key: "payroll", hosts: "batch", took: time.Minute, runs: "++", schedule: "0 2 * * 1-5"}
	restoreJobsOf(t, s, tokens["admin"], []pastJob{future}, time.Now().AddDate(3, 0, 0))

	// No tick of these schedules falls into the test.
	minute, hour := time.Now().UTC().Minute(), time.Now().UTC().Add(12*time.Hour).Hour()
	daily, monthly := fmt.Sprintf("%d %d * * *", minute, hour), fmt.Sprintf("%d %d 1 * *", minute, hour)
	run := func(name, key string, o client.HoldOptions) error {
		o.Location = time.UTC
		c := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: name})
		return c.Hold(t.Context(), []string{key}, o, func(context.Context, []*client.Ticket) error { return nil })
	}
	for _, step := range []struct {
		name    string
		options client.HoldOptions
	}{
		{"db-1 backup.sh[11]", client.HoldOptions{Schedule: daily}},
		{"db-2 backup.sh[12]", client.HoldOptions{Schedule: monthly}},
		{"db-1 backup.sh[13]", client.HoldOptions{Schedule: daily}},
		{"db-1 backup.sh[14]", client.HoldOptions{Schedule: daily, Again: true}},
	} {
		err := run(step.name, "backup", step.options)
		if err != nil && !errors.Is(err, client.ErrDone) {
			t.Fatal(err)
		}
	}

	w, axe := openTab(t), loadAxe(t)
	w.signIn(s, tokens["admin"])
	w.awaitText("1 impossible")
	w.awaitText("1 conflict")
	status, err := manage(t, s, tokens["viewer"], "status", "--strict").Output()
	if err == nil || !strings.Contains(string(status), "1 IMPOSSIBLE, 1 CONFLICT") {
		t.Errorf("status --strict: %v: %s", err, status)
	}
	reset := func() {
		w.button("Reset…")
		w.fill(`dialog input[name="reason"]`, "a test")
		w.button("Reset job")
		w.await(`document.querySelector('.job-verdict') && !document.querySelector('.job-verdict .bad, dialog[open]')`)
	}

	w.to("/job?key=backup")
	w.awaitText(fmt.Sprintf("db-1 has '%s' in UTC, but db-2 has '%s' in UTC", daily, monthly))
	w.awaitText(fmt.Sprintf("every day at %02d:%02d, in UTC", hour, minute))
	w.awaitText("Next run")
	w.awaitText("the conflict ends by itself at")
	w.await(`document.querySelector('.job-advice code')?.textContent === 'ticketing jobs reset backup'`)
	w.awaitText("succeeded (--again)")
	w.inspect("job-conflict", axe)
	reset()

	w.to("/job?key=payroll")
	w.awaitText("so a clock was wrong")
	w.awaitText("(in the future)")
	w.inspect("job-impossible", axe)
	reset()
	err = run("batch-1 payroll.sh[15]", "payroll", client.HoldOptions{Schedule: future.schedule})
	if err != nil {
		t.Errorf("after the reset: %v", err)
	}
}
