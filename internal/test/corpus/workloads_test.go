package corpus

import (
	"slices"
	"time"
)

// ordinaryTraffic runs beside most stories.
var ordinaryTraffic = []story{{"steady", steady}, {"routine-errors", routineErrors}, {"duplicates", duplicates}}

// ordinaryJobs runs beside the stories about jobs.
var ordinaryJobs = []story{{"healthy-jobs", healthyJobs}}

// usual returns a workload in which a story has its fault for four minutes, after a healthy quarter of an hour.
func usual(one story) workload {
	return workload{
		name: one.name, stories: []story{one}, background: ordinaryTraffic,
		lead: 15 * time.Minute, length: 4 * time.Minute, tail: 4 * time.Minute,
	}
}

func (w workload) timed(lead, length, tail time.Duration) workload {
	w.lead, w.length, w.tail = lead, length, tail
	return w
}

func (w workload) beside(background ...story) workload {
	w.background = background
	return w
}

// together returns a workload in which the faults of several stories overlap.
func together(name string, stories []story) workload {
	w := usual(story{name: name})
	w.stories, w.stagger = stories, 30*time.Second
	return w
}

// busyService acquires 54,000 locks in the ten minutes after a fault, and so buries its records.
func busyService(s *stage) *truth {
	s.pace = 1
	app := s.program(6)
	s.at(s.finish, func() { serve(app, 90) })
	return nil
}

// workloads returns the whole corpus.
func workloads() (list []workload) {
	const minute = time.Minute
	for _, one := range slices.Concat(gameDay2, gameDay3, gameDay4, lockTrials, reviewTrials, reviewJobTrials) {
		list = append(list, usual(one))
	}
	for _, one := range jobTrials {
		list = append(list, usual(one).beside(ordinaryJobs...).timed(30*minute, 17*minute, 12*minute))
	}
	list = append(list,
		together("game-day-2", gameDay2),
		together("game-day-3", gameDay3),
		usual(story{"fresh-server", blockingBatch}).timed(20*time.Second, 2*minute, 3*minute),
		usual(story{"chronic-fault", chronicFault}).timed(0, 30*minute, 0),
		usual(story{"recurring-fault", recurringFault}).timed(15*minute, 21*minute, 4*minute),
		usual(story{"quiet-key", quietKey}).timed(30*minute, 13*minute, 6*minute),
		usual(story{"buried-errors", lostMount}).beside(story{"busy", busyService}).
			timed(15*minute, 4*minute, 10*minute),
		usual(story{"hours-ago", blockingBatch}).beside().timed(15*minute, 5*minute, 4*time.Hour),
	)

	for _, one := range messyButHealthy {
		list = append(list, usual(one).beside(ordinaryTraffic[0]))
	}
	return append(list,
		together("everything-healthy", messyButHealthy).beside(),
		usual(story{"fresh-and-healthy", steady}).timed(0, 3*minute, 0),
		usual(story{"only-healthy-jobs", healthyJobs}).beside().timed(15*minute, 2*time.Hour, 0),
	)
}
