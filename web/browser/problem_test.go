package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// withoutEvidence makes the page of a problem look as it does after some days, with a rollout and a comparison.
const withoutEvidence = `(() => {
	const fetchReal = window.fetch;
	window.fetch = async (url, init) => {
		const response = await fetchReal(url, init);
		const isProblem = url.includes('/problem?');
		if (!response.ok || !isProblem && !url.includes('/contention/requests')) return response;
		const body = await response.json();
		const bars = [{ label: 'New', value: 900, text: '900 ms', blamed: true }, { label: 'Old', value: 90, text: '90 ms' }];
		const culprit = { program: 'import', rollout: body.last?.from };
		const changes = isProblem
			? { holds_gone: true, culprit, comparison: { title: 'Hold time', bars } }
			: { counted_ms: 0, series: [], rollouts: [] };
		return Response.json({ ...body, ...changes }, { headers: response.headers });
	};
	return true;
})()`

func TestAProblemHasAPageThatExplainsIt(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	const key, culprit, victim = "stock:<b>", "office-1 recount", "web-1 shop"
	acquire(t, connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: culprit}), key, 200*time.Second)
	shop := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: victim})
	for range 3 {
		if _, err := shop.Acquire(t.Context(), key, time.Second, time.Minute, 0); err == nil {
			t.Fatal("a held key was granted")
		}
	}
	w := openTab(t)
	w.setTheme(themes[0])
	w.signIn(s, tokens["viewer"])

	t.Log("its row has two lines, and is also on the culprit's page")
	const row = ".problem-list [data-kind=requests]"
	w.await(says(row, `3 requests.*`+culprit) + fmt.Sprintf(" && document.querySelector(%q).offsetHeight < 60", row))
	w.to("/requests?program=" + culprit)
	w.clickMoving(".contention " + row + " .summary")

	t.Log("the first screen has the harm, the cause and the shaded chart")
	w.await(`/^#\/problem\?id=\w+&during=\d+-\d+$/.test(location.hash)`)
	w.await(says(".harm", `3 requests`) + " && " + says(".why", culprit))
	w.await("document.querySelector('.problem-chart .warn i') && document.querySelector('.problem-chart .incident-mark')")
	w.await("document.querySelector('.problem-chart').getBoundingClientRect().bottom < innerHeight")
	w.await(inLane(culprit, "path.hold") + " && " + inLane(victim, "path.refused") + " && " + says(".involved", victim))
	w.await(`document.querySelector('.next-steps a[href^="#/traces?key="]')`)
	w.review(t, "problem")

	t.Log("zooming in keeps the problem")
	w.setTheme(themes[0])
	w.click(".problem-chart .scrub")
	w.await("location.hash.includes('from=') && " + says(".harm", `3 requests`))

	t.Log("without the holds and the request counts, the page has what was stored")
	w.await(withoutEvidence)
	w.clickMoving(".problem-chart .more")
	w.await("document.querySelector('.verdict .gone') && !document.querySelector('.key-lanes')")
	w.await(says(".comparison", `900 ms.*90 ms`))
	w.await("document.querySelector('.problem-chart .warn i') && document.querySelector('.problem-chart .rollout-mark')")
	w.awaitText("request counts of this time are not known")
	w.accessible(t, loadAxe(t), themes[0])

	w.expects("/api/v1/problem?")
	w.to("/problem?id=0123")
	w.await("document.querySelector('.unknown-problem')")
}
