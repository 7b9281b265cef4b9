// Package runreport reports the runs of "ticketing run --watch-only", which hold no lock, to the server. It sends regular updates
// while a job runs, and the result when the job ends. If no server accepts the result in time, the package saves it on disk and
// delivers it later. It does the same for the result of a run with a lock. DESIGN.md explains the rules.
//
// The package has no global state, so a test or benchmark can simulate many hosts in one process:
//
//	m := runreport.Machine{Client: client.Config{ClientFile: file, Name: "web-1 job[1]"}, Dirs: []string{dir}}
//	m.StartSender = func(o runreport.Order) error { go runreport.Send(ctx, o); return nil }
//	r := m.Start(runreport.Run{Key: "backup@web-1", Job: client.HoldOptions{Schedule: "@daily", StartedAt: time.Now()}})
//	line := r.Finish(client.ReleaseOptions{Outcome: client.Succeeded})
package runreport

import (
	"github.com/ticketing-io/ticketing/client"
)

// Machine is what the runs of one user on one machine share.
type Machine struct {
	// Client names the servers and the credentials. Its Name is the one under which admins see the run.
	Client client.Config
	// Dirs are the places for the store. The first one that is private and writable is used. See StoreDirs.
	Dirs []string
	// StartSender starts Send so that it outlives the run, and doesn't wait for its end.
	StartSender func(Order) error
	// SenderRisk says why a sender may end with the run, or is "". With a risk, each stored result costs a line.
	SenderRisk string

	clock clock
}

// order returns the order for a sender of these servers.
func (m *Machine) order(s *store, to *servers) Order {
	return Order{dir: s.dir(), client: to.config, file: to.file, destination: to.destination(), clock: m.clock}
}
