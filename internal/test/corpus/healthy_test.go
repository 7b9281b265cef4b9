package corpus

import (
	"fmt"
	"time"
)

// messyButHealthy has situations that look unusual, but in which nobody needs to act.
var messyButHealthy = []story{
	{"steady", steady}, {"rolling-deploy", rollingDeploy}, {"faster-version", fasterVersion},
	{"autoscaling", autoscaling},
	{"traffic-peak", trafficPeak}, {"lull", lull}, {"new-service", newService}, {"retired-service", retiredService},
	{"regular-batch", regularBatch}, {"one-off-batch", oneOffBatch}, {"standbys", standbys}, {"duplicates", duplicates},
	{"cron-on-two-hosts", cronOnTwoHosts}, {"shard-polling", shardPolling}, {"heavy-tails", heavyTails},
	{"routine-errors", routineErrors}, {"busy-semaphore", busySemaphore}, {"readers-and-writer", readersAndWriter},
	{"nested-locks", nestedLocks}, {"rate-limiter", rateLimiter}, {"recycled-workers", recycledWorkers},
	{"named-articles", namedArticles}, {"job-per-tenant", jobPerTenant},
}

// serve gives a program ordinary requests, each with a key of its own.
func serve(app *program, perSecond float64) {
	s := app.stage
	keys, work := s.keyspace(0), time.Duration(s.between(30, 400))*ms
	s.arrivals(perSecond, func() { app.pick().hold(keys.pick(), within(5*time.Second), s.typically(work)) })
}

func steady(s *stage) *truth {
	serve(s.program(s.between(2, 5)), 0.25)
	return nil
}

// rollingDeploy replaces the pods of three services.
func rollingDeploy(s *stage) *truth {
	for range 3 {
		app := s.program(s.between(2, 4))
		serve(app, 0.5)
		s.at(s.begin.Add(s.about(30*time.Second)), app.rollOut)
	}
	return nil
}

// fasterVersion does the same work in a third of the time.
func fasterVersion(s *stage) *truth {
	app, keys := s.program(3), s.keyspace(0)
	s.at(s.begin, app.rollOut)
	s.arrivals(1, func() {
		p := app.pick()
		p.hold(keys.pick(), within(5*time.Second), s.typically(450*ms/time.Duration(1+2*p.version)))
	})
	return nil
}

// autoscaling doubles the traffic and the pods for some minutes.
func autoscaling(s *stage) *truth {
	app, keys := s.program(3), s.keyspace(0)
	request := func() { app.pick().hold(keys.pick(), within(5*time.Second), s.typically(120*ms)) }
	s.arrivals(1.5, request)
	s.arrivalsInFault(1.5, request)
	s.noteChange()
	s.at(s.begin, func() {
		var added []*pod
		for range 4 {
			s.sleep(s.about(15 * time.Second))
			added = append(added, app.add())
		}
		s.sleepUntil(s.finish)
		for _, p := range added {
			app.retire(p)
		}
	})
	return nil
}

// trafficPeak has five times the usual requests, on keys that can take them.
func trafficPeak(s *stage) *truth {
	app, keys := s.program(3), s.keyspace(50)
	request := func() { app.pick().hold(keys.pick(), within(5*time.Second), s.typically(60*ms)) }
	s.arrivals(1, request)
	s.arrivalsInFault(4, request)
	s.noteChange()
	return nil
}

// lull has a tenth of the usual requests.
func lull(s *stage) *truth {
	app, keys := s.program(3), s.keyspace(0)
	s.arrivals(1.5, func() {
		if !s.isFaulty() || s.chance(0.1) {
			app.pick().hold(keys.pick(), within(5*time.Second), s.typically(100*ms))
		}
	})
	s.noteChange()
	return nil
}

// newService starts to use locks.
func newService(s *stage) *truth {
	app := s.program(3)
	s.at(s.begin, func() { serve(app, 1) })
	s.noteChange()
	return nil
}

// retiredService is switched off for good.
func retiredService(s *stage) *truth {
	app, keys := s.program(3), s.keyspace(0)
	s.arrivals(1, func() {
		if time.Now().Before(s.begin) {
			app.pick().hold(keys.pick(), within(5*time.Second), s.typically(100*ms))
		}
	})
	s.noteChange()
	return nil
}

// regularBatch acquires 70 locks every four minutes.
func regularBatch(s *stage) *truth {
	batch, key, invoices := s.program(1), s.key(), s.keyspace(0)
	batch.cron(4*time.Minute, func(p *pod, _ time.Time) {
		g := p.acquire(key, try)
		for range 70 {
			p.hold(invoices.pick(), within(5*time.Second).holding(g), s.typically(150*ms))
		}
		g.release()
	})
	return nil
}

// oneOffBatch goes through an application's keys once, and holds each only briefly.
func oneOffBatch(s *stage) *truth {
	app, batch, keys := s.program(3), s.programOn(docker, 1), s.keyspace(600)
	s.arrivals(1, func() { app.pick().hold(keys.pick(), within(5*time.Second), s.typically(80*ms)) })
	s.at(s.begin, func() {
		for _, key := range keys.known {
			batch.pick().hold(key, within(5*time.Second), s.typically(100*ms))
		}
	})
	s.noteChange()
	return nil
}

// standbys wait without a limit, and a rollout hands the leadership over in good order.
func standbys(s *stage) *truth {
	controller, key := s.programOn(deployment, 3), s.key()+"-leader"
	campaign := func(p *pod, stop time.Time) {
		won := make(chan *grant, 1)
		s.at(time.Now().Add(s.about(time.Second)), func() { won <- p.acquire(key, standby) })
		s.at(stop, func() {
			select {
			case g := <-won:
				g.release()
			default:
			}
			p.exit()
		})
	}
	for i, p := range controller.pods {
		campaign(p, s.begin.Add(time.Duration(i+1)*20*time.Second))
	}
	s.at(s.begin, func() {
		controller.nextVersion()
		for range 3 {
			campaign(controller.add(), s.begin.Add(24*time.Hour))
			s.sleep(20 * time.Second)
		}
	})
	return nil
}

// duplicates has messages of which a tenth arrive twice. The second try fails by design.
func duplicates(s *stage) *truth {
	app, messages := s.program(3), s.keyspace(0)
	s.arrivals(0.25, func() {
		key := messages.pick()
		if s.chance(0.1) {
			s.at(time.Now().Add(s.about(20*ms)), func() { app.pick().hold(key, try, s.typically(200*ms)) })
		}
		app.pick().hold(key, try, s.typically(200*ms))
	})
	return nil
}

// cronOnTwoHosts has a task whose second try fails by design each time.
func cronOnTwoHosts(s *stage) *truth {
	hosts, key := s.programOn(machines, 2), "cron:"+s.key()
	hosts.cron(30*time.Second, func(host *pod, _ time.Time) { host.hold(key, try, s.about(3*time.Second)) })
	return nil
}

// shardPolling has consumers that keep trying each other's shards.
func shardPolling(s *stage) *truth {
	consume(s, false)
	return nil
}

// heavyTails has rare holds that are a hundred times longer than most, on keys that nobody else needs just then.
func heavyTails(s *stage) *truth {
	app, keys := s.program(3), s.keyspace(0)
	s.arrivals(1.5, func() {
		work := s.typically(80 * ms)
		if s.chance(0.004) {
			work = s.typically(8 * time.Second)
		}
		app.pick().hold(keys.pick(), within(5*time.Second), work)
	})
	return nil
}

// routineErrors has a steady share of business errors, such as declined cards.
func routineErrors(s *stage) *truth {
	app, keys, failures := s.program(3), s.keyspace(0), 0.02+0.04*s.float()
	s.arrivals(0.3, func() { app.pick().holdOrFail(keys.pick(), within(5*time.Second), s.typically(150*ms), failures) })
	return nil
}

// busySemaphore is often full, but its waits are short.
func busySemaphore(s *stage) *truth {
	app, key := s.program(3), s.key()
	s.arrivals(3, func() { app.pick().hold(key, within(30*time.Second).slots(2), s.typically(180*ms)) })
	return nil
}

// readersAndWriter share a key, and the readers briefly wait for each write.
func readersAndWriter(s *stage) *truth {
	readers, writer, key := s.program(3), s.program(1), s.key()
	s.arrivals(2, func() { readers.pick().hold(key, within(3*time.Second).shared(), s.typically(60*ms)) })
	writer.cron(time.Minute, func(p *pod, _ time.Time) { p.hold(key, within(25*time.Second), s.about(400*ms)) })
	return nil
}

// nestedLocks has a planner that regularly holds eleven of the keys that others use.
func nestedLocks(s *stage) *truth {
	pickers, planner, bins := s.program(3), s.program(1), s.keyspace(40)
	s.arrivals(1, func() { pickers.pick().hold(bins.pick(), within(5*time.Second), s.typically(100*ms)) })
	planner.cron(30*time.Second, func(p *pod, _ time.Time) { planWave(p, bins.known[:11]) })
	return nil
}

// rateLimiter lets each lease run out on purpose, so that a user gets one email in ten seconds.
func rateLimiter(s *stage) *truth {
	app, users := s.program(2), s.keyspace(30)
	s.hasOneKindOfWork = true
	s.arrivals(0.5, func() {
		if g := app.pick().acquire(users.pick(), try.leased(10*time.Second)); g != nil {
			g.abandon(ranOut)
		}
	})
	return nil
}

// recycledWorkers has short-lived pods, one for each task, as a Kubernetes job starts them.
func recycledWorkers(s *stage) *truth {
	workers, keys := s.programOn(docker, 0), s.keyspace(0)
	s.spawn(func() {
		for {
			p := workers.add()
			for range s.between(20, 60) {
				p.hold(keys.pick(), within(5*time.Second), s.typically(300*ms))
			}
			p.exit()
			s.sleep(s.about(40 * time.Second))
		}
	})
	return nil
}

// namedArticles has keys that are each their own pattern. Some are so rare that they come and go, and the pods also
// acquire a key once when they start.
func namedArticles(s *stage) *truth {
	app, prefix, migrations := s.program(2), s.key(), s.key()
	var articles []string
	for _, name := range []string{"TEE", "CAP", "MUG"} {
		for _, variant := range []string{"BLK-M", "BLK-L", "BLK-XL", "NVY-M", "NVY-L", "NVY-XL"} {
			articles = append(articles, prefix+":"+name+"-"+variant)
		}
	}
	for _, p := range app.pods {
		s.spawn(func() { p.hold(migrations, within(time.Minute), s.about(300*ms)) })
	}
	s.arrivals(0.8, func() {
		popular := articles[s.between(0, s.between(0, s.between(0, len(articles)-1)))]
		app.pick().hold(popular, within(5*time.Second), s.typically(100*ms))
	})
	s.at(s.begin, app.rollOut)
	return nil
}

// jobPerTenant is a Kubernetes CronJob whose pods each work for one tenant. At first, there is only one. All tenants
// have the same IDs.
func jobPerTenant(s *stage) *truth {
	job, prefix, tenants := s.programOn(deployment, 0), s.key(), []string{"NL-ZAP", "AT-ALP", "DE-VLT", "FR-ION"}
	s.every(3*time.Minute, func(tick time.Time) {
		job.replicaSet = fmt.Sprint(tick.Unix() / 60)
		p, tenant := job.add(), tenants[0]
		if tick.After(s.begin) {
			tenant = tenants[s.between(1, len(tenants)-1)]
		}
		for location := range s.between(25, 60) {
			key := fmt.Sprintf("%s/%s/location/LOC%d", prefix, tenant, 100_000+7*location)
			p.hold(key, within(5*time.Second), s.typically(400*ms))
		}
		p.exit()
	})
	s.noteChange()
	return nil
}

// healthyJobs has six jobs on three hosts. Some run on one host, some on whichever is first, and some without a lock.
func healthyJobs(s *stage) *truth {
	periods := []time.Duration{time.Minute, 5 * time.Minute}
	for i := range 6 {
		hosts, key, period := s.programOn(machines, 1+oneIf(i%3 == 1)), s.key(), periods[i%len(periods)]
		for n, host := range hosts.pods {
			host.host = fmt.Sprintf("cron-%02d", (i+n)%3+1)
		}
		work := time.Duration(s.between(2, 12)) * time.Second
		hosts.cron(period, func(host *pod, _ time.Time) {
			if i%3 == 2 {
				host.watch(key, period, s.typically(work))
				return
			}
			host.run(key, scheduled(period), s.typically(work), 0)
		})
	}
	return nil
}
