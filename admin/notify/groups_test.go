package notify

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// cronLine is a line of a crontab. Each machine that watches it has a job of its own.
type cronLine struct {
	name, schedule string
	gap            time.Duration
}

func (l cronLine) key(machine string) string { return l.name + "@" + machine }

// result returns the command with which a machine reports a run that has ended at once.
func (l cronLine) result(machine string, start time.Time, e lock.Ending) lock.Command {
	holder := machine + " cron[7]"
	return lock.Command{
		Kind: lock.KindReport, Key: l.key(machine), Lease: wire.SignLease, Holder: lock.Holder{Name: holder}, Report: lock.Report{Ending: e},
		Options: &lock.Options{Job: true, Schedule: scheduleAt(start, l.schedule, l.gap, wire.DefaultLateAfter, holder)},
		Notice:  &lock.Notice{Watch: uint64(start.Unix()), Ago: time.Since(start)},
	}
}

// cloneResult is result for a clone, which reports under the key of its original.
func (l cronLine) cloneResult(original, clone string, start time.Time, e lock.Ending) lock.Command {
	cmd := l.result(clone, start, e)
	cmd.Key = l.key(original)
	cmd.Notice.Watch += 1 << 40
	return cmd
}

// lockedCommand returns a machine's request for the line as a job with the lock.
func (l cronLine) lockedCommand(kind lock.Kind, machine string) lock.Command {
	holder := machine + " cron[7]"
	options := &lock.Options{Job: true, Schedule: scheduleAt(time.Now(), l.schedule, l.gap, wire.DefaultLateAfter, holder)}
	return lock.Command{Kind: kind, Key: l.name, Lease: time.Hour, Holder: lock.Holder{Name: holder}, Options: options}
}

func hourly(name string) cronLine { return cronLine{name, "@hourly", time.Hour} }

func tenMinutely(name string) cronLine { return cronLine{name, "*/10 * * * *", 10 * time.Minute} }

func webMachines(from, to int) (names []string) {
	for i := from; i < to; i++ {
		names = append(names, fmt.Sprint("web-", i))
	}
	return names
}

func newTable() *lock.Machine {
	table := lock.New()
	table.Apply(&lock.Entry{First: 1, Commands: []lock.Command{{Kind: lock.KindLevel, Level: lock.Level}}}, &lock.Outcome{})
	return table
}

func applyNow(table *lock.Machine, cmd lock.Command) lock.Result {
	var out lock.Outcome
	cmd.Wall = unix(time.Now())
	table.Apply(&lock.Entry{Epoch: 1, Commands: []lock.Command{cmd}}, &out)
	return out.Results[0]
}

// runLocked runs a line with the lock. The run ends at once.
func runLocked(table *lock.Machine, l cronLine, machine string, e lock.Ending) {
	end := finish(applyNow(table, l.lockedCommand(lock.KindRun, machine)).Token, e)
	end.Key = l.name
	applyNow(table, end)
}

// fleet is many machines, and what a chat, PagerDuty and Alertmanager have received about them.
type fleet struct {
	*world
	open     incidents
	pages    []pagerEvent // those that have opened an incident
	updates  int
	messages []slackMessage
	alerts   map[string]alert // that fire, by key
}

func withFleet(t *testing.T, test func(*fleet)) {
	receivers := []config.Target{
		receiver("chat", config.FormatSlack), receiver("pager", config.FormatPagerDuty), receiver("alerts", config.FormatAlertmanager),
	}
	inWorld(t, receivers, func(w *world) {
		w.fleet = newTable()
		test(&fleet{world: w, open: incidents{}, alerts: map[string]alert{}})
	})
}

func (f *fleet) report(l cronLine, e lock.Ending, machines ...string) {
	for _, m := range machines {
		applyNow(f.fleet, l.result(m, time.Now(), e))
	}
}

func (f *fleet) pass(d time.Duration) {
	f.during(d)
	f.messages = append(f.messages, decoded[slackMessage](f.world, "chat")...)
	for _, e := range decoded[pagerEvent](f.world, "pager") {
		_, isOpen := f.open[e.DedupKey]
		f.open[e.DedupKey] = e
		switch {
		case e.Action == "resolve":
			delete(f.open, e.DedupKey)
		case isOpen:
			f.updates++
		default:
			f.pages = append(f.pages, e)
		}
	}
	for _, a := range slices.Concat(decoded[[]alert](f.world, "alerts")...) {
		f.alerts[a.Labels["key"]] = a
		if a.EndsAt.Before(time.Now()) {
			delete(f.alerts, a.Labels["key"])
		}
	}
}

// until lets time pass until some minutes after the world has begun.
func (f *fleet) until(minutes int) {
	f.pass(time.Until(time.Date(2000, 1, 1, 0, minutes, 0, 0, time.UTC)))
}

// without removes receivers whose posts a test doesn't need.
func (f *fleet) without(names ...string) {
	isNamed := func(r config.Target) bool { return slices.Contains(names, r.Name) }
	f.settings.Receivers = slices.DeleteFunc(slices.Clone(f.settings.Receivers), isNamed)
	f.reload()
}

// wantPages expects a number of pages since the start, and an open incident for each text.
func (f *fleet) wantPages(pages int, open ...string) {
	f.t.Helper()
	f.open.want(f.world, 0, open...)
	if len(f.pages) != pages {
		f.t.Fatalf("%d pages, want %d: %+v", len(f.pages), pages, f.pages)
	}
}

// wantMessages expects at most a number of messages since its last call, one of which has a text. It returns their events.
func (f *fleet) wantMessages(most int, text string) (events []slackEvent) {
	f.t.Helper()
	var texts []string
	for _, m := range f.messages {
		texts, events = append(texts, m.Text), append(events, m.Events...)
	}
	f.t.Logf("%d messages", len(texts))
	all := strings.Join(texts, "\n\n")
	if len(texts) > most || !strings.Contains(all, text) {
		f.t.Fatalf("%d messages, want at most %d with %q:\n%s", len(texts), most, text, all)
	}
	f.messages = nil
	return events
}

func countKind(events []slackEvent, kind string) int {
	return len(slices.DeleteFunc(slices.Clone(events), func(e slackEvent) bool { return e.Kind != kind }))
}

// spreadLine returns a result for one of 20 hourly lines of web-7, which start three minutes apart.
func spreadLine(i int, e lock.Ending) lock.Command {
	offset := time.Duration(3*i) * time.Minute
	l := cronLine{fmt.Sprint("line-", i), fmt.Sprint(3*i, " * * * *"), time.Hour}
	cmd := l.result("web-7", time.Now().Add(-offset), e)
	cmd.Notice.Ago = 0
	s := &cmd.Options.Schedule
	for _, t := range []*time.Duration{&s.Start, &s.Tick, &s.Earliest, &s.End, &s.Plan.Since, &s.Plan.Tick, &s.Plan.Next, &s.Plan.LateAt} {
		*t += offset
	}
	return cmd
}

func TestADeadMachineIsOneIncidentUntilEachJobHasSucceeded(t *testing.T) {
	withFleet(t, func(f *fleet) {
		work := func(hour, from, to int) {
			for i := from; i < to; i++ {
				f.until(60*hour + 3*i + 1)
				applyNow(f.fleet, spreadLine(i, lock.Succeeded))
			}
		}
		work(0, 0, 20)
		f.until(179)
		f.wantPages(1, "host web-7 is silent: 20 jobs are late")
		events := f.wantMessages(4, "late jobs: line-0, line-1, line-10")
		if !strings.Contains(f.pages[0].Payload.Details.Text, "web-7 was last heard from at 2000-01-01T00:58:00Z. Check that the host") {
			t.Errorf("the first alert is %+v", f.pages[0])
		}
		last := events[len(events)-1]
		if countKind(events, kindOverdue) != 20 || last.Machine != "web-7" || last.Key != last.Line+"@web-7" || last.Group == "" {
			t.Errorf("programs got %+v", events)
		}
		for _, e := range f.open {
			if !strings.HasSuffix(e.Links[0].Href, "#/jobs?machine=web-7") {
				t.Errorf("got the links %v", e.Links)
			}
		}
		labels := f.alerts["line-3@web-7"].Labels
		if len(f.alerts) != 20 || labels["machine"] != "web-7" || labels["line"] != "line-3" {
			t.Errorf("%d alerts, one with %v", len(f.alerts), labels)
		}

		clear(f.open) // somebody resolves the incident by hand, and any further trigger would reopen it
		work(3, 0, 19)
		f.pass(2 * time.Minute)
		f.wantPages(1)
		work(3, 19, 20)
		f.pass(time.Minute)
		f.wantPages(1)
		events = f.wantMessages(3, "the incident is over")
		if countKind(events, kindRecovered) != 20 || len(events) != 20 || len(f.alerts) != 0 {
			t.Errorf("%d alerts fire, and programs got %+v", len(f.alerts), events)
		}
	})
}

func TestANewSilenceOrAReportedFailurePagesAnew(t *testing.T) {
	often, also, rare := tenMinutely("often"), tenMinutely("also"), hourly("rare")
	for name, then := range map[string]func(*fleet){
		"silence": func(f *fleet) { f.until(88) },
		"failure": func(f *fleet) { f.report(rare, lock.Failed, "web-7"); f.pass(time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			withFleet(t, func(f *fleet) {
				for _, l := range []cronLine{often, also, rare} {
					f.report(l, lock.Succeeded, "web-7")
				}
				f.until(70)
				f.wantPages(1, "host web-7 is silent: 3 jobs are late")
				f.report(often, lock.Succeeded, "web-7")
				f.report(also, lock.Succeeded, "web-7")
				f.until(75)
				f.wantPages(1, "host web-7 is silent")
				then(f)
				if len(f.pages) != 2 || !strings.Contains(f.pages[1].Payload.Summary, "web-7") {
					t.Errorf("got %+v", f.pages)
				}
			})
		})
	}
}

func TestALineThatFailsOnManyMachinesIsOneIncident(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.without("alerts")
		l := cronLine{"certbot", "@daily", day}
		f.report(l, lock.Succeeded, webMachines(492, 500)...)
		f.report(l, lock.Failed, webMachines(0, 480)...)
		f.until(5)
		f.wantPages(1, `"certbot" fails on 480 of 488 hosts`)
		if !strings.HasSuffix(f.pages[0].Links[0].Href, "#/jobs?line=certbot") || f.updates > 1 {
			t.Errorf("%d updates after %+v", f.updates, f.pages)
		}
		m := f.messages[len(f.messages)-1]
		if strings.Count(m.Text, "```") != 2 || m.Omitted == 0 || strings.Contains(m.Text, "more events that") {
			t.Errorf("%d omitted in %s", m.Omitted, m.Text)
		}
		f.wantMessages(2, "and 460 more\nfor example, job \"certbot@web-0\": failed")

		for i := range 12 { // for two hours
			f.report(l, lock.Failed, webMachines(480+i, 481+i)...)
			f.pass(10 * time.Minute)
		}
		if len(f.pages) < 2 || len(f.pages) > 3 {
			t.Errorf("further machines have paged %d times in two hours", len(f.pages)-1)
		}
		f.wantPages(len(f.pages), "fails on 492 of 500 hosts")
		f.wantMessages(5, "fails on 49")

		f.report(l, lock.Succeeded, webMachines(0, 492)...)
		f.pass(time.Minute)
		f.wantPages(len(f.pages))
		f.wantMessages(1, "the incident is over")
	})
}

func TestHundredsOfSilentMachinesAreAHandfulOfIncidents(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.without("alerts")
		lines := []cronLine{tenMinutely("data/sync"), tenMinutely("data/check"), tenMinutely("billing/sync"), tenMinutely("billing/check")}
		work := func(machines int) {
			for _, l := range lines {
				f.report(l, lock.Succeeded, webMachines(0, machines)...)
			}
		}
		work(200)
		f.until(19)
		f.wantPages(2, "200 of 200 hosts are silent: 400 jobs are late", "200 of 200 hosts are silent") // one for each namespace
		f.wantMessages(1, "hosts: web-0, web-1, web-10")
		f.until(20)
		work(200)
		f.pass(time.Minute)
		f.wantPages(2)
		f.wantMessages(1, "the incident is over")
	})
}

// Nothing groups these watched jobs, so they fill every outbox.
func TestALockedJobOrTheClusterWaitsForNoWatchedJob(t *testing.T) {
	withFleet(t, func(f *fleet) {
		for i := range 1500 {
			f.report(hourly(fmt.Sprint("line-", i)), lock.Failed, fmt.Sprint("web-", i))
		}
		f.pass(time.Second)
		runLocked(f.fleet, cronLine{name: "invoices"}, "db-1", lock.Failed)
		f.pass(retryTime + 3*time.Second)
		isLocked := func(e pagerEvent) bool { return strings.Contains(e.Payload.Summary, `job "invoices": failed`) }
		if !slices.ContainsFunc(f.pages, isLocked) || f.alerts["invoices"].Labels == nil {
			t.Errorf("after 3 s: %d alerts, and the pages %+v", len(f.alerts), f.pages)
		}
		f.pass(maxJobMessages * time.Second) // the batch that was already being sent
		f.wantMessages(maxJobMessages+1, `job "invoices": failed`)

		f.beginDeadlock()
		f.pass(posted)
		isDeadlock := func(e pagerEvent) bool { return strings.Contains(e.Payload.Summary, "deadlock") }
		if !slices.ContainsFunc(f.pages, isDeadlock) {
			t.Errorf("got %+v", f.pages)
		}
		f.wantMessages(4, "deadlock")
	})
}

func TestTheAlertForManySilentMachinesListsOnlyThoseThatStillAre(t *testing.T) {
	withFleet(t, func(f *fleet) {
		work := func(machines ...string) {
			f.report(tenMinutely("sync"), lock.Succeeded, machines...)
			f.report(tenMinutely("check"), lock.Succeeded, machines...)
		}
		work(append(webMachines(0, 6), "db-1")...)
		f.report(tenMinutely("rare"), lock.Succeeded, webMachines(0, 6)...)
		f.until(10)
		work("db-1")
		f.until(26)
		f.wantPages(1, "7 of 7 hosts are silent")
		f.wantMessages(2, "None of them has been heard from since 2000-01-01T00:01:00Z.\nLook for a common cause")

		work(webMachines(0, 6)...)
		f.pass(2 * time.Minute)
		f.wantPages(2, "1 of 7 hosts are silent")
		f.wantMessages(1, "\nhosts: db-1\n")
	})
}

func TestACloneIsOneIncidentThatSaysHowToFixIt(t *testing.T) {
	withFleet(t, func(f *fleet) {
		for tick := range 2 {
			f.until(10*tick + 2)
			f.wantPages(0)
			for _, l := range []cronLine{tenMinutely("sync-0a1b2c3d"), tenMinutely("check-0a1b2c3d")} {
				f.report(l, lock.Succeeded, "web-1")
				applyNow(f.fleet, l.cloneResult("web-1", "web-15", time.Now(), lock.Succeeded))
			}
		}
		f.pass(time.Minute)
		f.wantPages(1, "host web-1 has a clone: web-15 uses the same job keys")
		events := f.wantMessages(1, "ticketing crontab check")
		namesClone := strings.Contains(events[0].Text, "web-15 uses the same job key as web-1")
		if countKind(events, kindConflict) != 2 || len(f.alerts) != 2 || !namesClone {
			t.Errorf("%d alerts fire, and programs got %+v", len(f.alerts), events)
		}
	})
}

func TestAWithdrawnOrForgottenJobIsNotCalledRecovered(t *testing.T) {
	l := hourly("certbot")
	withdraw := func(f *fleet, machine string) {
		d := &lock.Declaration{Host: machine, File: "/etc/crontab", Schedule: l.schedule, Zone: "UTC", Version: 1, Watched: true}
		cmd := l.lockedCommand(lock.KindDeclare, machine)
		cmd.Key, cmd.Declaration = l.key(machine), d
		applyNow(f.fleet, cmd)
		applyNow(f.fleet, lock.Command{Kind: lock.KindWithdraw, Key: l.key(machine), Declaration: d})
	}
	forget := func(f *fleet, machine string) {
		applyNow(f.fleet, lock.Command{Kind: lock.KindForget, Key: l.key(machine)})
	}
	for _, c := range []struct {
		machines int
		remove   func(*fleet, string)
		text     string
	}{
		{1, withdraw, "was removed from its crontab"},
		{2, withdraw, "its last job was removed from its crontab"},
		{2, forget, "its last job was forgotten"},
	} {
		withFleet(t, func(f *fleet) {
			f.report(l, lock.Failed, webMachines(0, c.machines)...)
			f.pass(time.Minute)
			for _, machine := range webMachines(0, c.machines) {
				c.remove(f, machine)
			}
			f.pass(time.Minute)
			f.wantPages(1)
			for _, e := range f.wantMessages(2, c.text) {
				if strings.Contains(e.Text, "recovered") {
					t.Errorf("got %q", e.Text)
				}
			}
		})
	}
}

func TestAChangeOfLeaderKeepsAGroupsIncident(t *testing.T) {
	withFleet(t, func(f *fleet) {
		l := hourly("certbot")
		f.world.start("b")
		f.report(l, lock.Failed, webMachines(0, 30)...)
		f.pass(time.Minute)
		f.wantMessages(1, "fails on 30 of 30 hosts")
		f.kill("a")
		f.leader, f.waiters.Since = "b", time.Now()
		f.pass(aWhile)
		f.wantPages(1, "fails on 30 of 30 hosts")
		f.wantMessages(0, "")
	})
}

// asRelease leaves the ledgers in format 2, with a problem of each job and no groups. The next leader has no incidents.
func (f *fleet) asRelease(state string, keys ...string) {
	f.kill("a")
	for _, r := range f.settings.Receivers {
		name := filepath.Join(f.dir, "a-"+r.Name)
		own, cluster, err := readLedgers(name)
		if err != nil {
			f.t.Fatal(err)
		}
		cluster.Open = map[string]*problem{}
		for _, key := range keys {
			now := time.Now().UTC()
			e := event{Subject: subject{topicJob, key}, Phase: opens, Time: now, Since: now, State: state, Cluster: "orders"}
			cluster.Open[e.Subject.String()] = &problem{Last: e}
			cluster.Jobs = maps.Collect(maps.All(cluster.Jobs))
			cluster.Jobs[key] = reported{FailureOrMiss: unix(now), At: unix(now)}
			f.open[dedupKey(&e)] = pagerEvent{}
		}
		err = os.WriteFile(name, encode(snapshot{Format: 2, Own: encode(&own), Cluster: encode(&cluster)}), 0o600)
		if err != nil {
			f.t.Fatal(err)
		}
	}
}

// upgrade starts the node after asRelease.
func (f *fleet) upgrade() {
	f.during(time.Second)
	f.waiters.Since = time.Now()
	f.world.start("a")
}

func TestTheIncidentsOf040AreReplacedByTheirGroup(t *testing.T) {
	withFleet(t, func(f *fleet) {
		l := hourly("certbot")
		f.asRelease("failing", l.key("web-3"), l.key("web-4"), l.key("web-5")) // the others had not reached the pager yet
		f.report(l, lock.Failed, webMachines(0, 10)...)
		f.upgrade()
		f.pass(2 * time.Minute)
		f.wantPages(1, "fails on 10 of 10 hosts")
		old, added := f.alerts[l.key("web-3")].Labels, f.alerts[l.key("web-0")].Labels
		if len(f.alerts) != 10 || old["machine"] != "" || added["machine"] != "web-0" {
			t.Errorf("%d alerts, with %v and %v", len(f.alerts), old, added)
		}

		f.report(l, lock.Succeeded, "web-3")
		f.pass(time.Minute)
		f.wantPages(1, "fails on 10 of 10 hosts")
		f.report(l, lock.Succeeded, webMachines(0, 10)...)
		f.pass(time.Minute)
		f.wantPages(1)
		if len(f.alerts) != 0 {
			t.Errorf("got %v", f.alerts)
		}
	})
}

func TestAReleasesIncidentOfALateJobStaysUntilItsRunEnds(t *testing.T) {
	for _, ending := range []lock.Ending{lock.Succeeded, lock.Failed} {
		withFleet(t, func(f *fleet) {
			l := hourly("report")
			runLocked(f.fleet, l, "db-1", lock.Succeeded)
			f.asRelease("late", l.name)
			f.until(70)
			end := finish(applyNow(f.fleet, l.lockedCommand(lock.KindRun, "db-1")).Token, ending)
			f.upgrade()
			f.pass(2 * time.Minute)
			f.wantPages(0, "")

			end.Key = l.name
			applyNow(f.fleet, end)
			f.pass(time.Minute)
			if ending == lock.Failed {
				f.wantPages(0, "failed")
			} else {
				f.wantPages(0)
			}
		})
	}
}

func TestAChatHearsOnceADayThatALineIsCutShort(t *testing.T) {
	withFleet(t, func(f *fleet) {
		l := tenMinutely("scheduler")
		for tick := range 3 {
			f.until(10*tick + 1)
			f.report(l, lock.CutShort, webMachines(0, 30)...)
		}
		f.pass(time.Minute)
		events := f.wantMessages(1, "was cut short: its command succeeded, but left child processes")
		if len(events) != 1 || events[0].Kind != kindCutShort || !strings.Contains(events[0].URL, "#/run?key=scheduler") {
			t.Errorf("got %+v", events)
		}

		f.kill("a")
		f.pass(hintPause)
		f.report(l, lock.CutShort, webMachines(0, 30)...)
		f.world.start("a")
		f.pass(time.Minute)
		events = f.wantMessages(3, "was cut short")
		if countKind(events, kindCutShort) != 1 {
			t.Errorf("on the next day: %+v", events)
		}
		f.wantPages(0)
	})
}

func TestAChatHearsOnceThatAMachineHasStoppedAsking(t *testing.T) {
	withFleet(t, func(f *fleet) {
		lines := []cronLine{tenMinutely("report"), tenMinutely("export")}
		work := func(minute int, others ...string) {
			f.until(minute)
			for _, l := range lines {
				for _, m := range others {
					skipped := l.lockedCommand(lock.KindNotice, m)
					skipped.Notice = &lock.Notice{}
					applyNow(f.fleet, skipped)
				}
				runLocked(f.fleet, l, "db-1", lock.Succeeded)
			}
		}
		for _, l := range lines {
			for _, m := range []string{"db-1", "db-2"} {
				cmd := l.lockedCommand(lock.KindDeclare, m)
				cmd.Declaration = &lock.Declaration{Host: m, File: "/etc/crontab", Schedule: l.schedule, Zone: "UTC", Version: 1}
				applyNow(f.fleet, cmd)
			}
		}
		work(10, "db-2")
		work(20)
		f.until(24)
		f.wantMessages(0, "")
		work(30)
		work(40)
		events := f.wantMessages(1, "missing: db-2")
		if len(events) != 1 || events[0].Kind != kindAbsent {
			t.Errorf("got %+v", events)
		}
		f.wantPages(0)
	})
}

func TestAChatDoesNotCallAFailingJobRecovered(t *testing.T) {
	withCronJob(t, "@hourly", time.Hour, func(c *cronJob) {
		c.watch(1, lock.Report{Ending: lock.Succeeded})
		c.pass(time.Second)
		c.host = "db-2"
		c.watch(2, lock.Report{Ending: lock.Failed})
		c.pass(aWhile)
		c.wantPosts(each("; no incident was opened, because another run has succeeded (on db-1"), nil)
	})
}

func TestAGroupsMessageCountsTheHostsThatAreKnownWhenItIsSent(t *testing.T) {
	withFleet(t, func(f *fleet) {
		line := cronLine{"sync", "@daily", day}
		f.report(line, lock.Succeeded, "web-5")
		f.report(cronLine{"other", "@daily", day}, lock.Failed, "db") // the chat's next message must wait for its turn
		f.pass(5 * time.Second)
		for _, machine := range webMachines(0, 4) {
			f.report(line, lock.Failed, machine)
			f.pass(2 * time.Second)
		}
		f.until(5)

		if len(f.messages) != 2 || strings.Count(f.messages[1].Text, "sync@web-0") > 1 {
			t.Fatalf("got %+v, want a second message that names no job twice", f.messages)
		}
		f.messages = f.messages[1:]
		events := f.wantMessages(1, "fails on 4 of 5 hosts")
		if countKind(events, kindFailed) != 4 {
			t.Errorf("programs got %+v", events)
		}
		f.report(line, lock.Succeeded, webMachines(0, 4)...)
		f.pass(time.Minute)
		f.wantMessages(1, "the last alert was: \"sync\" fails on 4 of 5 hosts")
	})
}

func TestAHostThatRunsOtherJobsIsNotSilent(t *testing.T) {
	other := cronLine{"poll", "* * * * *", time.Minute}
	for name, work := range map[string]func(f *fleet){
		"a job with the lock": func(f *fleet) { runLocked(f.fleet, other, "web-1", lock.Succeeded) },
		"a watched job that hosts share": func(f *fleet) {
			for _, machine := range []string{"web-1", "web-2"} {
				cmd := other.cloneResult("", machine, time.Now(), lock.Succeeded)
				cmd.Key, cmd.Notice.Watch = other.name, cmd.Notice.Watch+uint64(machine[4])<<41
				applyNow(f.fleet, cmd)
			}
		},
	} {
		withFleet(t, func(f *fleet) {
			f.report(tenMinutely("report"), lock.Succeeded, "web-1", "web-9")
			for minute := 1; minute < 30; minute++ {
				f.until(minute)
				work(f)
			}
			var texts string
			for _, m := range f.messages {
				texts += m.Text
			}
			if strings.Contains(texts, "web-1 was last heard") || !strings.Contains(texts, "web-9 was last heard") {
				t.Errorf("%s: only web-9 is silent, but got:\n%s", name, texts)
			}
		})
	}
}
