package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

func TestAUserFindsALostLockByWhatAMessageSays(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	connect := func(name string) *client.Broker {
		return connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: name})
	}
	first, second := connect("pod-a billing.py"), connect("pod-b billing.py")
	lost := acquire(t, first, "order:4711", time.Minute)
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.setTheme(theme{"light-laptop", false, 1280, 900})
	token := fmt.Sprint(lost.Token())
	release := manage(t, s, tokens["admin"], "locks", "release", "order:4711", "--token", token, "--now")
	if out, err := release.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	acquire(t, second, "order:4711", time.Minute)
	acquire(t, second, "order:47110", time.Minute)
	if lost.Release(t.Context()) == nil {
		t.Fatal("the first holder still had the lock")
	}

	for _, text := range []string{"order 4711", "#order:4711"} {
		w.to("/jobs")
		w.search(text)
		w.await(says("h1", "^order:4711$"))
	}

	t.Log("a forced release keeps its name under another filter")
	w.to("/key?key=order:4711&result=expired")
	w.await(says(".totals button", "released or forced"))

	t.Log("a fencing token leads to History, where the warning of an overlap is whole")
	w.to("/jobs")
	w.search(token)
	w.await(says("h1", "History") + " && document.querySelector('.history-list .overlap')")
	w.await("[...document.querySelectorAll('.history-list .lateness')].every((e) => e.scrollWidth <= e.clientWidth)")
	w.keepScreenshot("history-overlap")
}
