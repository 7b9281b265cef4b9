package requests

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// application simulates a product with several services, intended tries, a batch and scheduled tasks.
type application struct {
	*leader
	random   *rand.Rand
	hosts    map[string]*[2]string // by service
	tenants  []string
	incident string
}

var services = []string{"web", "quotes", "billing", "imports", "crm", "store", "inventory", "hooks", "loyalty", "render"}

func newApplication(t *testing.T, seed uint64) *application {
	a := &application{leader: newLeader(t), random: rand.New(rand.NewPCG(seed, 1)), hosts: map[string]*[2]string{}}
	for _, name := range services {
		a.hosts[name] = &[2]string{a.newClient(name, 0), a.newClient(name, 0)}
	}
	for range 120 {
		a.tenants = append(a.tenants, word(a.random))
	}
	return a
}

// newClient returns a name as Docker, ECS or Kubernetes would choose it. The first two give two services the same program.
func (a *application) newClient(name string, version int) string {
	switch name {
	case "billing", "imports":
		return fmt.Sprintf("3f%010x celery", a.random.Uint64()>>24)
	case "hooks", "loyalty":
		return fmt.Sprintf("ip-10-0-%d-%d index.js", a.random.IntN(256), a.random.IntN(256))
	}
	return fmt.Sprintf("%s-7d9f8b6c%02d-%s app", name, version, word(a.random)[:5])
}

func (a *application) client(name string) string { return a.hosts[name][a.random.IntN(2)] }
func (a *application) chance(p float64) bool     { return a.random.Float64() < p }
func (a *application) id(prefix string) string   { return fmt.Sprint(prefix, a.random.IntN(1e6)) }
func (a *application) tenant() string {
	return a.tenants[a.random.IntN(1+a.random.IntN(len(a.tenants)))]
}

// arrivals returns how many requests arrive in one second.
func (a *application) arrivals(rate float64) (n int) {
	for at := a.random.ExpFloat64(); at < rate; at += a.random.ExpFloat64() {
		n++
	}
	return n
}

func (a *application) work(client, key string, median time.Duration) {
	a.lock(client, key, time.Duration(float64(median)*math.Exp(a.random.NormFloat64()/2)))
}

// waitFor counts a request that has waited behind a holder.
func (l *leader) waitFor(client, key string, waited time.Duration, result service.AcquireResult) {
	cause := service.WaitCause{Kind: service.CauseHolder, Holder: lock.Holder{Name: "export"}}
	l.Acquired(&service.AcquireEvent{Key: key, Holder: lock.Holder{Name: client}, Result: result, Wait: waited, Waited: waited, Cause: cause})
}

// flow is one kind of request. During its incident, a share of the requests times out.
type flow struct {
	service, key string
	rate         float64
	held         time.Duration
	incident     string
	share        float64
	wait         time.Duration
}

func (a *application) second() {
	for _, f := range []flow{
		{"web", a.id("doc:"), 1.3, 50 * ms, "", 0, 0},
		{"web", "signup:" + word(a.random) + "@example.com", 0.3, 150 * ms, "", 0, 0},
		{"web", a.tenant() + ":invoice-number", 0.5, 20 * ms, "", 0, 0},
		{"imports", "import:/mnt/" + a.tenant() + "/" + word(a.random) + ".csv", 0.25, time.Second, "", 0, 0},
		{"billing", a.id("customer:"), 0.5, 350 * ms, "", 0, 0},
		{"hooks", a.id("evt_"), 0.7, 100 * ms, "", 0, 0},
		{"hooks", a.id("customer:"), 0.5, 60 * ms, "callback", 0.35, 8 * time.Second},
		{"quotes", "price-list:eur", 1, 40 * ms, "reader", 0.4, 2 * time.Second},
		{"store", a.id("basket:"), 1.4, 400 * ms, "undefined", 0.2, 200 * ms},
		{"inventory", "stock:" + a.tenants[a.random.IntN(18)], 0.8, 120 * ms, "units", 0.25, 5 * ms},
		{"render", "pdf-render", 0.5, 1200 * ms, "bulk", 0.9, 5 * time.Second},
		{"render", a.id("blob/"), 0.5, 30 * ms, "", 0, 0},
		{"loyalty", "points:" + word(a.random), 0.8, 180 * ms, "unawaited", 0, 0},
		{"crm", a.id("crm/" + a.tenant() + "/contact/"), 1, 60 * ms, "network", 0, 0},
	} {
		for range a.arrivals(f.rate) {
			a.request(f)
		}
	}
	if a.chance(0.035) {
		a.fail(a.client("hooks"), a.id("evt_"), a.client("hooks"))
	}
	if a.incident != "zombie" && a.chance(0.8) {
		a.work("relay-0 relay", a.id("outbox/"), 50*ms)
	}
	a.scheduledTasks(time.Now().Unix())
}

func (a *application) request(f flow) {
	client := a.client(f.service)
	switch {
	case f.incident != a.incident:
	case a.incident == "unawaited":
		f.held = 4 * ms
	case a.incident == "network" && client == a.hosts["crm"][1]:
		f.held += 300 * ms
	case a.chance(f.share):
		a.waitFor(client, f.key, f.wait, service.AcquireTimedOut)
		return
	}
	a.work(client, f.key, f.held)
}

func (a *application) scheduledTasks(now int64) {
	for i := 0; i < 40 && now%300 == 20; i++ {
		a.work(a.client("billing"), a.id("dunning:"), 80*ms)
	}
	if now%60 != 0 {
		return
	}
	a.lock("app-01 manage.py", "reminders", 2*time.Second)
	if a.incident == "clock" {
		a.lock("app-02 manage.py", "reminders", 2*time.Second)
	} else {
		a.fail("app-02 manage.py", "reminders", "app-01 manage.py")
	}
	pod := fmt.Sprintf("metering-%d-x2k9p rollup.py", 14e6+now/60)
	if a.incident == "environment" {
		a.fail(pod, "rollup", "preview-"+pod)
		pod = "preview-" + pod
	}
	a.lock(pod, "rollup", 7*time.Second)
	if a.incident == "poison" {
		end := service.End{Holder: lock.Holder{Name: a.client("imports")}, Held: 77 * time.Second}
		a.Expired(&service.LeaseEvent{Key: "import:/mnt/acme/ledger.csv", End: end})
	}
}

func (a *application) roll(name string, version int) {
	for i := range a.hosts[name] {
		a.hosts[name][i] = a.newClient(name, version)
		during(5*time.Second, a.second)
	}
}

func (a *application) failOver(t *testing.T) {
	old := a.leader
	old.stop()
	time.Sleep(2 * time.Second)
	a.leader = newLeader(t)
	copyAll(t, a.Store, old.Store)
}

// summaries describes changes in a fixed order, and joins those that differ only in time.
func summaries(changes []Change) string {
	var lines []string
	for _, c := range changes {
		line := c.Kind
		if c.Fell {
			line += " fell"
		}
		if !c.Harmful {
			line += " harmlessly"
		}
		lines = append(lines, line+" in "+c.Program)
	}
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), "; ")
}

func TestAHealthyApplicationHasRolloutsButNoChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, start := newApplication(t, 1), time.Now()
		for passed := range 25 {
			switch passed {
			case 8:
				for _, name := range services {
					a.roll(name, 1)
				}
			case 17:
				a.failOver(t)
			}
			during(time.Minute, a.second)
			if got := a.recent(); len(got) > 0 {
				t.Fatalf("after %v: got %+v", time.Since(start), got)
			}
		}
		for _, age := range []time.Duration{time.Hour, 5 * time.Hour} {
			r := a.since(time.Now().Add(-age), "")
			programs := map[string]bool{}
			for _, o := range r.Rollouts {
				programs[o.Program] = true
			}
			if len(r.Changes) > 0 || len(r.Rollouts) != 8 || len(programs) != 8 {
				t.Errorf("the last %v: got %+v and the rollouts %+v", age, r.Changes, r.Rollouts)
			}
		}
		if got := a.since(start, "doc:*").Rollouts; len(got) != 1 || got[0].At != start.Add(8*time.Minute).UnixMilli() {
			t.Errorf("one pattern has the rollouts %+v", got)
		}
	})
}

func TestIncidentsAreListedForTheirPrograms(t *testing.T) {
	for incident, want := range map[string]string{
		"undefined": "failed in store-* app",
		"units":     "failed in inventory-* app",
		"bulk":      "failed in render-* app; wait in render-* app",
		"callback":  "failed in ip-*-*-*-* index.js; wait in ip-*-*-*-* index.js",
		"reader":    "failed in quotes-* app; wait in quotes-* app",
		"poison":    "expired in * celery",
		"network":   "hold in crm-* app",
		"unawaited": "hold fell in ip-*-*-*-* index.js",
		"zombie":    "rate fell harmlessly in relay-* relay",

		// Only the journal shows these.
		"clock": "", "environment": "",
	} {
		synctest.Test(t, func(t *testing.T) {
			a := newApplication(t, 2)
			during(6*time.Minute, a.second)
			a.incident = incident
			during(150*time.Second, a.second)
			a.incident = ""
			during(time.Minute, a.second)
			got := a.recent()
			for _, line := range strings.Split(want, "; ") {
				if !strings.Contains(summaries(got), line) {
					t.Errorf("%s: got %q, want %q", incident, summaries(got), want)
				}
			}
			for i, c := range got {
				isSame := func(other Change) bool {
					return other.Kind == c.Kind && other.overlaps(c.Span) && other.WholeProgram != c.WholeProgram
				}
				if !strings.Contains(want, c.Program) || c.Ongoing || slices.ContainsFunc(got[:i], isSame) {
					t.Errorf("%s: %+v is wrong or repeated", incident, c)
				}
			}
		})
	}
}
