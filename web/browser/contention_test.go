package browser

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/statefile"
)

// pastWaiting is a contention.Source with the rows of some minutes, by their age.
type pastWaiting struct {
	ages []time.Duration // the oldest first
	rows func(age time.Duration) []contention.Row
}

func (p *pastWaiting) CollectContention(each func(*contention.Batch, time.Duration)) {
	now := time.Duration(time.Now().Truncate(time.Minute).UnixNano())
	for _, age := range p.ages {
		each(&contention.Batch{Term: -p.ages[0], From: -age, To: time.Minute - age, Rows: p.rows(age)}, now)
	}
}

func (*pastWaiting) MeasureKey(string) {}

func (*pastWaiting) AttendContention(time.Time) <-chan struct{} { return nil }

// startWithProfile starts a server whose data directory has a profile of the past.
func startWithProfile(t testing.TB, past *pastWaiting) (*testcluster.Node, credentials) {
	dir, store := t.TempDir(), new(contention.Store)
	contention.New(store, past, func(time.Time) time.Time { return time.Time{} }).Report(time.Now(), time.Now(), scope.Scope{})
	spec := statefile.Spec{Name: "profile", Format: contention.Format, Limit: 3 * contention.MaxMemory}
	statefile.OpenTable(store, spec, dir, slog.Default()).Close(t.Context())
	return startSingle(t, "--data-dir", dir)
}

func charge(pattern, holder, waiter string, wait time.Duration) contention.Row {
	labels := contention.Labels{Pattern: pattern, Holder: holder, Waiter: waiter}
	return contention.Row{Labels: labels, Counts: contention.Counts{Wait: wait.Microseconds(), Waits: 40}}
}

// shopRows has a slow checkout an hour ago, and a slow import since.
func shopRows(age time.Duration) []contention.Row {
	if age < 30*time.Minute {
		return []contention.Row{charge("catalog", "batch-1 import", "web-1 shop", 59*time.Second)}
	}
	held, cooldown := charge("stock/*", "api-0 checkout", "", 0), charge("mail/*", "", "web-1 mailer", 4*time.Second)
	held.Counts = contention.Counts{Hold: 48e6, Holds: 100}
	cooldown.Cause = contention.Cooldown
	standby := charge("scheduler", "web-1 scheduler", "web-2 scheduler", time.Minute)
	standby.Standby = true
	return []contention.Row{
		held, cooldown, standby, charge("stock/*", "api-0 checkout", "web-1 shop", 50*time.Second),
		charge("stock/*", "api-0 checkout", "web-2 shop", 21*time.Second),
		charge("stock/*", "api-1 <b>restock", "web-3 shop", 15*time.Second),
		charge("order-*", "api-2 billing", "web-1 shop", 9*time.Second), charge("", "", "", time.Second),
	}
}

// namesIn is an expression for the names in the first column of a card's table.
func namesIn(card string) string {
	cells := fmt.Sprintf("document.querySelectorAll('%s td:first-child > :first-child')", card)
	return "[..." + cells + "].map((cell) => cell.textContent).join()"
}

func TestWhoCausedTheWaitingAnHourAgo(t *testing.T) {
	t.Parallel()
	past := &pastWaiting{ages: []time.Duration{63 * time.Minute, 62 * time.Minute, 3 * time.Minute}, rows: shopRows}
	s, tokens := startWithProfile(t, past)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.click("nav a[href='#/requests']")
	w.await(says(".blame tbody tr", `^batch-1 import.*catalog.*100 %`))
	w.to(fmt.Sprint("/contention?at=", time.Now().Add(-time.Hour).UnixMilli()))
	w.await(says(".blame tbody tr", `^api-0 checkout.*stock/\*.*71 %`))

	w.awaitText("Nothing is known about this time’s requests") // as after an upgrade
	w.await(namesIn(".blame") + " === 'api-0 checkout,api-1 <b>restock,api-2 billing,Cooldowns,Other holders'")
	w.await(says(".blame .standby", `web-2 scheduler was on standby for 2.min.00.s, while web-1 scheduler held`))
	w.click(".blame a[href*='pattern=mail']")
	w.await(namesIn(".blame") + " === 'Cooldowns'")
	w.await(says(".blame tbody tr", `100 %`))
}

func TestKeyPageLeadsToItsRequests(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	holder := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: "api-0 checkout[7]"})
	ticket := acquire(t, holder, "stock/42", time.Minute)
	next := wait(t, connect(t, s.Addr), "stock/42", time.Minute)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.to("/key?key=stock/42")
	w.await(`/waiting [\d.]+\ss/.test(document.querySelector('[data-waiter]')?.textContent)`)
	ticket.Close()
	<-next
	w.clickMoving(".timeline a[href^='#/requests']")
	w.await(namesIn(".blame") + ".startsWith('api-0 checkout') && " + namesIn(".busiest") + " === 'stock/42'")

	t.Log("one click leads from a program to its pods, and to the holder that made their tries fail")
	acquire(t, holder, "cart:7", time.Minute)
	for _, pod := range []string{"web-7d9f8b6c5d-qj7wb shop", "web-7d9f8b6c5d-x2k9p shop"} {
		b := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: pod})
		if _, err := b.Acquire(t.Context(), "cart:7", 0, time.Minute, 0); err == nil {
			t.Fatal("got a lock that is held")
		}
	}
	w.click(".selection a")
	w.await(says(".conclusion", `5 requests: 3 granted, 2 failed tries\.`))
	w.await(says(".over-time .figure", `^Failed triesup to [\d.]+/s[\d.]+/s0$`) + " && !" + says(".figure", `^Timed out`))
	w.to("/")
	w.await(says(".vitals .card", `^Timed out or rejected0 %`) + " && " + says(".vitals .card", `^Failed tries40 % 2 of 5 requests`))
	w.await(`document.querySelector('.vitals [aria-label^="Failed tries: up to"]:not([aria-label*="to 0"])')`)
	w.await(says(".strip .badge", `server healthy`))
	w.to("/requests")
	w.await(says(".request-rows th button", `Failed tries`))
	w.button("Failed tries")
	w.await("location.hash.includes('sort=taken') && " + namesIn(".request-rows") + ".startsWith('web-* shop2 clients')")
	w.clickMoving(".request-rows a[href*='program=web-']")
	w.await("[...document.querySelectorAll('[data-rows=Clients] .client')].map((name) => name.textContent).join() === " +
		"'web-7d9f8b6c5d-qj7wb shop,web-7d9f8b6c5d-x2k9p shop'")
	w.await(namesIn(".blockers") + " === 'api-0 checkout' && " + namesIn(".busiest") + " === 'cart:7'")
}

// Overview's card and Requests count a call once. The problem's row and History count its retries too, but not the
// limit's own entries.
//
// A retry belongs to its call only if it follows within seconds.
func TestTimingARejectedCallCountsOnceAndItsRetriesAsAttempts(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--max-total-waiters", "1")
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.to("/requests")
	w.await(says(".empty", `No request was counted.*ticketing run`) + " && !document.querySelector('.over-time')")

	b := connect(t, s.Addr)
	acquire(t, b, "sale", 200*time.Second)
	wait(t, connect(t, s.Addr), "sale", 200*time.Second)
	w.to("/")
	w.await(says(".admission-state", `Rejecting new requests`))
	ctx, stop := context.WithCancel(t.Context())
	var buyer sync.WaitGroup
	buyer.Go(func() {
		b.Hold(ctx, []string{"sale"}, client.HoldOptions{}, func(context.Context, []*client.Ticket) error { return nil })
	})
	var admission struct{ Rejected map[string]int }
	rejected := func() int {
		if err := get(s, tokens["viewer"], "/admission", &admission); err != nil {
			t.Fatal(err)
		}
		return admission.Rejected["waiters"]
	}
	testenv.Await(t, "three rejections of one call", func() bool { return rejected() >= 3 })
	stop()
	buyer.Wait()

	// The server counts the last rejection once it knows that no retry follows, so the total can still rise.
	awaitCount := func(selector, pattern string) {
		testenv.AwaitNoError(t, timeout, func() error {
			want := fmt.Sprintf(pattern, rejected())
			if !eval[bool](w, says(selector, want)) {
				return fmt.Errorf("%s lacks %q:\n%s", selector, want, w.text())
			}
			return nil
		})
	}
	w.await(says(".vitals .card", `% 1 rejected`))
	awaitCount(problemRows, `\D%d attempts`)
	w.to("/requests")
	w.await(says(".conclusion", `, 1 rejected`))
	w.to("/history")
	awaitCount("[data-topic=rejection]", `^Rejections %d$`)
	w.await(says(".history-list", `limit reached`))

	w.to("/traces?from=1000&to=2000")
	w.await(says(".empty", `a failover or a restart loses them`))
}

func TestAKeyOpensItsOwnPageFromEveryTable(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	acquire(t, connect(t, s.Addr), "commander", time.Minute)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	for _, page := range []string{"/requests?since=15m", "/requests?pattern=commander&since=15m"} {
		w.to(page)
		w.await(`document.querySelector('.patterns a') && [...document.querySelectorAll('main a')]
			.filter((a) => a.textContent === 'commander').every((a) => a.hash === '#/key?key=commander&since=15m')`)
	}
}

func TestTheWaitTimeLeadsToTheCommitsOfTheChosenRange(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	acquire(t, connect(t, s.Addr), "stock/42", time.Minute)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.awaitText("server adds")
	w.clickMoving(".vitals .commit")
	w.await(says(".cluster .over-time", `Commits were slowest from .* with a mean of \d`))
	w.to(fmt.Sprint("/cluster?at=", time.Now().Add(-time.Hour).UnixMilli()))
	w.awaitText("No grant was counted in this time.")
}

// withRollouts adds eight rollouts to the request counts that the page receives, because real ones take minutes.
const withRollouts = `(() => {
	const fetchReal = window.fetch;
	window.fetch = async (url, init) => {
		const response = await fetchReal(url, init);
		if (!response.ok || !url.includes('requests')) return response;
		const body = await response.json();
		const report = body.requests ?? body;
		report.rollouts = [...'abcdefgh'].map((letter) => ({ program: letter.repeat(40), at: body.to_ms ?? report.to }));
		return Response.json(body, { headers: response.headers });
	};
	return true;
})()`

func TestCloseRolloutsShareAReadableLabel(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	acquire(t, connect(t, s.Addr), "stock/42", time.Minute)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.await(withRollouts)
	const labels = `[...document.querySelectorAll('.rollout-label small')]
		.filter((label) => label.textContent === '8 rollouts' && label.clientWidth > 0 && label.scrollWidth <= label.clientWidth).length`
	w.click("nav a[href='#/requests']")
	w.await(labels + " === 1 && document.querySelectorAll('.over-time .rollout-mark').length === 8")
	w.click("nav a[href='#/']")
	w.await(labels + " === 1 && document.querySelectorAll('.vitals .rollout-mark').length === 32")
}

// BenchmarkRequestsPage measures the time from a link to the causes of waiting, with more rows in each bucket than it can keep.
func BenchmarkRequestsPage(b *testing.B) {
	past := &pastWaiting{rows: func(age time.Duration) (rows []contention.Row) {
		for i := range 400 {
			n := i*7919 + int(age/time.Minute)*31
			pattern := fmt.Sprintf("team-%c/*", 'a'+n%26)
			holder, waiter := fmt.Sprint("api-", n%41, " checkout"), fmt.Sprint("web-", n%43, " shop")
			rows = append(rows, charge(pattern, holder, waiter, time.Duration(n%1000)*time.Millisecond))
		}
		return rows
	}}
	for age := contention.HourSpan; age > 0; age -= time.Minute {
		if age <= contention.MinuteSpan || age%time.Hour == 0 {
			past.ages = append(past.ages, age)
		}
	}
	s, tokens := startWithProfile(b, past)
	testenv.Await(b, "the profile is loaded", func() bool {
		var last struct{ Rows []any }
		return get(s, tokens["viewer"], "/contention?since=2m", &last) == nil && len(last.Rows) > 0
	})
	w := openTab(b)
	w.signIn(s, tokens["viewer"])
	for _, since := range []string{"1h", "24h", "30d"} {
		w.to("/keys")
		w.await("!document.querySelector('.blame')")
		began := time.Now()
		w.to("/requests?since=" + since)
		w.await("document.querySelector('.blame')")
		b.ReportMetric(float64(time.Since(began).Milliseconds()), "ms/"+since)
	}
}
