package browser

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// confirm gives the open dialog a reason, presses its button, and waits for a toast that matches a pattern.
func (b *tab) confirm(reason, button, toast string) {
	b.t.Helper()
	b.fill(`dialog input[name="reason"]`, reason)
	b.button(button)
	b.await(says(".toast", toast) + " && !document.querySelector('dialog')")
}

// operate runs an admin's command, and returns its output.
func operate(t *testing.T, s *testcluster.Node, tokens credentials, args ...string) string {
	t.Helper()
	out, err := manage(t, s, tokens["admin"], args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%q: %v: %s", args, err, out)
	}
	return string(out)
}

func TestAPauseShortensAnotherOnlyOnPurpose(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	host, _ := os.Hostname()
	watched := "certbot-0a1b2c3d@" + host
	awaitEnd(runJob(t, s, "true", "backup", "--once-per", "24h"))
	awaitEnd(runJob(t, s, "true", watched, "--watch-only"))
	wantPause := func(key, reason string) {
		t.Helper()
		var job struct{ Pause struct{ Reason string } }
		if err := get(s, tokens["viewer"], "/job?key="+key, &job); err != nil || job.Pause.Reason != reason {
			t.Fatalf("%s: got %+v, %v; want the pause for %q", key, job, err, reason)
		}
	}
	w := openTab(t)
	w.signIn(s, tokens["admin"])

	t.Log("another admin pauses the job while the dialog is open")
	w.to("/job?key=backup")
	w.button("Pause…")
	w.await(says("dialog", "All users can read it, including viewers"))
	operate(t, s, tokens, "jobs", "pause", "backup", "--for", "7d", "--reason", "legal hold")
	w.confirm("disk swap", "Pause job", "keeps its longer pause until .*legal hold")
	if out := operate(t, s, tokens, "jobs", "pause", "backup", "--for", "1h"); !strings.Contains(out, "kept the longer pause") {
		t.Errorf("got %s", out)
	}
	wantPause("backup", "legal hold")

	t.Log("the agreement to shorten one pause doesn't cover a later one")
	w.button("Change pause…")
	w.click("dialog [name=shorten]")
	operate(t, s, tokens, "jobs", "pause", "backup", "--for", "9d", "--reason", "audit")
	w.confirm("disk swap", "Pause job", "keeps its longer pause until .*audit")
	w.await(says(".pause-note", "audit"))
	w.button("Change pause…")
	w.inspect("pause-longer", loadAxe(t))
	w.click("dialog [name=shorten]")
	w.confirm("disk swap", "Pause job", "^Job paused")
	wantPause("backup", "disk swap")

	t.Log("the same holds for a host")
	operate(t, s, tokens, "jobs", "pause", watched, "--for", "7d", "--reason", "legal hold")
	w.to("/jobs?machine=" + host)
	w.await(says(".menu-items", "Forget…"))
	w.button("Pause…")
	w.await(says(".longer-pause", "certbot.*legal hold"))
	w.confirm("reboot", "Pause 1 job", "Longer pauses stay: certbot.*legal hold")
	wantPause(watched, "legal hold")
	w.button("Pause…")
	w.click("dialog [name=shorten]")
	w.confirm("reboot", "Pause 1 job", `still run\.$`)
	wantPause(watched, "reboot")

	t.Log("a host without jobs of its own has no sentence about them")
	operate(t, s, tokens, "jobs", "forget", "--machine", host, "--prefix", "certbot")
	w.await("![...document.querySelectorAll('button')].some((b) => b.textContent === 'Pause…')")
	w.button("Forget…")
	w.await(says("dialog", "has 1 job with a lock") + " && !" + says("dialog", "0 jobs"))
}

func TestThePageOfAPausedJobsProblemOffersResume(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	awaitEnd(runJob(t, s, "exit 3", "export", "--once-per", "24h"))
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.actOn("exit code 3", "Pause…")
	w.confirm("the NAS is down", "Pause job", "^Job paused")
	isPaused := says(".paused-job", "export is skipped.*the-admin paused the job until.*the NAS is down.*Resume…")
	w.await(isPaused + " && !" + says("main .badge", "^over$"))
	w.inspect("problem-paused", loadAxe(t))

	t.Log("so does the page of the pause itself")
	testenv.AwaitNoError(t, timeout, func() error {
		var list struct{ Rows []struct{ ID, Title string } }
		if err := get(s, tokens["admin"], "/problems", &list); err != nil {
			return err
		}
		for _, row := range list.Rows {
			if row.Title == "Job paused" {
				w.to("/problem?id=" + url.QueryEscape(row.ID))
				return nil
			}
		}
		return fmt.Errorf("no row for the pause in %v", list.Rows)
	})
	w.await(isPaused + " && " + says("h1", "Job paused"))
	w.button("Resume…")
	w.await(says("dialog", "viewers can’t"))
	w.confirm("it is back", "Resume job", "^Job resumed")
	w.await("!document.querySelector('.paused-job')")

	t.Log("and that of a stopped run, also when its link is opened again")
	runJob(t, s, "sleep 600", "backup", "--once-per", "24h")
	testenv.Await(t, "the run starts", func() bool { return get(s, tokens["viewer"], "/job?key=backup", new(any)) == nil })
	operate(t, s, tokens, "locks", "stop", "backup")
	w.to("/")
	w.actOn("backup", "Pause…")
	w.confirm("it hangs", "Pause job", "^Job paused")
	link := eval[string](w, "location.hash")
	w.to("/jobs")
	w.await("!document.querySelector('.problem-page, .paused-job')")
	w.to(link)
	w.await(says(".paused-job", "backup is skipped.*Resume…"))
}

// The job must end before the stop can reach it.
func TestTimingAStopThatComesTooLateSaysSo(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	// The job starts after the browser, because the stop can reach a run from the age of 10 seconds.
	end := filepath.Join(t.TempDir(), "end")
	runJob(t, s, "until [ -e '"+end+"' ]; do sleep 0.1; done", "report", "--watch-only")
	testenv.AwaitNoError(t, timeout, func() error { return get(s, tokens["admin"], "/job?key=report", new(any)) })
	w.to("/job?key=report")
	w.button("Stop…")
	w.confirm("wrong input", "Stop", "^Stop requested")
	writeFile(t, end, "")
	w.await(says(".toast.bad", "The stop came too late: report ran to its end, and succeeded"))
}

func TestDropAndReleasePromiseNoMoreThanTheyDo(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	acquire(t, connect(t, s.Addr), "order", 200*time.Second)
	dropped := runJob(t, s, "true", "order")
	admin, viewer := openTab(t), openTab(t)
	viewer.signIn(s, tokens["viewer"])
	viewer.to("/history")
	admin.signIn(s, tokens["admin"])
	admin.to("/key?key=order")
	admin.button("Drop…")
	admin.await(says("dialog", "ends with an error.*doesn’t run its command.*stops standing by.*viewers can’t"))
	admin.confirm("Bob leaked it", "Drop waiter", "^Waiter dropped")
	dropped.Kill()

	t.Log("the waiter leaves while the dialog is open")
	waiter := runJob(t, s, "true", "order")
	admin.await(says(".queue", "Drop…"))
	admin.button("Force release…")
	waiter.Kill()
	admin.click("dialog [name=now]")
	admin.fill(`dialog input[name="typed"]`, "order")
	admin.confirm("Bob leaked it", "Release lock", `^Lock released\.$`)

	for page, text := range map[string]string{"/history": "removed a waiter", "/key?key=order": "forced", "/": "by force"} {
		viewer.to(page)
		testenv.Await(t, page+" says "+text, func() bool { return strings.Contains(viewer.text(), text) })
		if strings.Contains(viewer.text(), "leaked") {
			t.Errorf("a viewer's %s shows the reason: %s", page, viewer.text())
		}
	}
}

func TestAFailedSignOutSaysSo(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.do(evaluate(`window.online = window.fetch; window.fetch = () => Promise.reject(new TypeError('offline')); true`))
	w.button("Sign out")
	w.await(says(".toast.bad", "Sign-out failed: no response from the server. You may still be signed in"))
	w.do(evaluate("window.fetch = window.online; true"))
	w.expects("401") // for a request that is under way
	w.button("Sign out")
	w.await(`document.querySelector('input[name="token"]')`)
}
