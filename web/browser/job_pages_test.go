package browser

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

func TestTheListOfJobsFollowsItsSearchAndKeepsItsPlace(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	list := []pastJob{{"billing/send", "web", time.Hour, time.Second, 0, "+x", ""}}
	for i := range 110 {
		list = append(list, pastJob{fmt.Sprint("job-", 100+i), "web", time.Hour, time.Second, 0, "+x", ""})
	}
	list = append(list, pastJob{"stuck", "web", time.Hour, time.Second, time.Hour, "+xxx", ""})
	restoreJobs(t, s, tokens["admin"], list)
	w := openTab(t)
	w.signIn(s, tokens["admin"])

	w.to("/jobs?state=failing")
	w.await(says(".also-failed", "also failed for 1 overdue job"))
	w.clickMoving(".also-failed a")
	w.await(`document.querySelector('[data-job="stuck"]')`)

	w.to("/jobs")
	w.await(says(".toolbar button", "111 failing"))
	w.filter("billing/")
	w.await(says(".toolbar button", "^ ?1 failing"))

	t.Log("a further page leads to the one before it")
	w.to("/jobs")
	const row = `document.querySelector('[data-job="job-190"] a')`
	w.clickMoving(".below a:last-child")
	w.await(row)
	w.clickMoving(".below a:last-child")
	w.await(`document.querySelector('[data-job="job-209"]')`)
	w.do(chromedp.Reload())
	w.await(says(".toolbar .count", "112 jobs, page 3"))
	w.actIn(".below", "Previous page")

	t.Log("Back returns to the job's row")
	w.await(row)
	w.do(evaluate(row + ".scrollIntoView({block: 'center'})"))
	position := eval[float64](w, "scrollY")
	w.do(evaluate(row + ".click()"))
	w.await("document.querySelector('.job-verdict')")
	w.do(evaluate("history.back()"))
	w.await(fmt.Sprintf("document.activeElement === %s && scrollY > 0 && Math.abs(scrollY - %f) < 2", row, position))

	t.Log("nothing remains of a job that somebody else forgets")
	w.to("/job?key=billing/send")
	w.await("document.querySelector('.job-verdict')")
	w.expects("404")
	forget := manage(t, s, tokens["admin"], "jobs", "forget", "billing/send", "--reason", "retired")
	if out, err := forget.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	w.await(says(".banner", "not found") + " && !document.querySelector('.job-verdict, main .title .actions > button, .title .menu-items > *')")

	t.Log("on a phone, a long key stays within the card")
	key := strings.Repeat("long", 25)
	adopt(t, s, filepath.Join(t.TempDir(), "shop"),
		"@yearly root ticketing run "+key+" --schedule @yearly --note 'Yearly report' -- true\n")
	w.setTheme(themes[2])
	w.to("/jobs?q=yearly")
	w.await(says(".labeled-key", key))
	w.await(`document.querySelector('.labeled-key').getBoundingClientRect().right <=
		document.querySelector('.jobs td').getBoundingClientRect().right`)
	w.keepScreenshot("long-key-phone")
}

func TestAStoppedJobsPageSaysEachThingOnce(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.setTheme(theme{"light-laptop", false, 1280, 900})
	job := []string{"export", "--overdue", "1h", "--keep-output", "--", "sh", "-c"}
	stopped := startRun(t, s, nil, append(job, "echo half done; sleep 60")...)
	awaitPrinted(t, stopped, "half done")
	stop := manage(t, s, tokens["admin"], "locks", "stop", "export", "--reason", "wrong input")
	if out, err := stop.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	stopped.Wait()

	w.to("/")
	w.clickMoving(".current[data-kind=job] a.what")
	w.actIn(".next-steps", "Show the job")
	w.await(says(".verdict .output", "half done") + " && " + says(".job-unusual", "wrong input"))
	w.await(says(".problem-list", "Other problems"))
	w.await("document.querySelectorAll('.output').length === 1 && !document.querySelector('.all-clear')")
	w.keepScreenshot("stopped-job")

	t.Log("after a success, the stopped run is among the unusual ones, beside its badge")
	startRun(t, s, nil, append(job, "true")...).Wait()
	w.await(says(".job-unusual .badge", "interrupted") + " && " + says(".job-unusual .output", "half done"))
	w.await(`[...document.querySelectorAll('.job-unusual li > .badge')].every((badge) =>
		badge.getBoundingClientRect().right < badge.nextElementSibling.getBoundingClientRect().left)`)
	w.keepScreenshot("stopped-job-later")
}
