// Package clienttest runs a real lock server inside an application's test:
//
//	broker, server := clienttest.Start(t)
//
// [Server.Revoke] takes a lock away, so that you can test how the application handles a lost lock. [Server.Stop] and
// [Server.PauseJob] stop and pause a job, as an admin would.
package clienttest

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
)

// timeout limits each wait for the server. It is long for busy machines.
const timeout = time.Minute

// operator is who asks for a stop or a pause.
const operator = "clienttest"

// maxConnections is the default of a real server.
const maxConnections = 1024

// Server is a lock server on a loopback port, with its locks in memory and without client tokens.
// It never restarts, so its tickets have client.DomainCluster and work with package fence, and it
// accepts client.HoldOptions.Schedule and OncePer. It is safe for concurrent use.
type Server struct {
	t       testing.TB
	addr    string
	service *service.Service

	mu      sync.Mutex
	brokers []*client.Broker
}

// Start returns a connected broker and its own new server. Both stop when the test ends.
func Start(t testing.TB) (*client.Broker, *Server) {
	t.Helper()
	listener, err := server.Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatalf("clienttest: %v", err)
	}
	// Tokens start at the time, so a database that outlives one test accepts those of the next.
	locks := service.New(local.New(uint64(time.Now().UnixMicro())), service.Config{Limits: service.DefaultLimits(), Durable: true})
	port := server.New(locks, server.Config{MaxConnections: maxConnections, Logger: slog.New(slog.DiscardHandler), Durable: true})
	served := make(chan error, 1)
	go func() { served <- port.Serve(listener) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		if err := errors.Join(port.Shutdown(ctx), <-served); err != nil {
			t.Errorf("clienttest: stop the server: %v", err)
		}
		locks.Close()
	})
	s := &Server{t: t, addr: listener.Addr().String(), service: locks}
	return s.NewBroker(), s
}

// Addr returns the server's address, for code that creates its own broker.
func (s *Server) Addr() string { return s.addr }

// NewBroker returns another connected broker, which can stand for a second process. Call it from
// the test's goroutine.
func (s *Server) NewBroker() *client.Broker {
	s.t.Helper()
	broker, err := client.Connect(s.addr)
	if err != nil {
		s.t.Fatalf("clienttest: %v", err)
	}
	s.t.Cleanup(func() { broker.Close() })
	ctx, cancel := context.WithTimeout(s.t.Context(), timeout)
	defer cancel()
	if err := broker.WaitReady(ctx); err != nil {
		s.t.Fatalf("clienttest: %v", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.brokers = append(s.brokers, broker)
	return broker
}

// Held reports whether a client holds the lock.
func (s *Server) Held(key string) bool { return s.service.Key(key).Held }

// ResetJob lets a job with Schedule or OncePer run again, as if its next period had begun. The test fails if
// the key has no job record, or if the job is running.
func (s *Server) ResetJob(key string) {
	s.t.Helper()
	s.operate("reset job", key, func(done func(error)) { s.service.ResetJob(key, false, done) })
}

// PauseJob pauses a job for d, so that its calls of Hold return client.ErrPaused. The test fails if the server doesn't
// know the job yet, so run the job once first.
func (s *Server) PauseJob(key string, d time.Duration, reason string) {
	s.t.Helper()
	s.operate("pause job", key, func(done func(error)) { s.service.Pause(key, d, operator, reason, done) })
}

// ResumeJob ends the pause of a job. The test fails if the job is not paused.
func (s *Server) ResumeJob(key string) {
	s.t.Helper()
	s.operate("resume job", key, func(done func(error)) { s.service.Resume(key, done) })
}

// Stop asks the holder of a lock to stop: Hold cancels its work, and returns client.ErrStopped. The lock
// stays held until then. The test fails unless a call of Hold has the lock.
//
// Brokers from Start and NewBroker notice at once, and others at their next renewal.
func (s *Server) Stop(key, reason string) {
	s.t.Helper()
	token := s.service.Key(key).Token
	s.operate("stop", key, func(done func(error)) { s.service.Stop(key, token, operator, reason, 0, done) })
	s.renewEverywhere(key, token)
}

// operate waits for an operator's action, and fails the test if the server rejects it.
func (s *Server) operate(name, key string, action func(done func(error))) {
	s.t.Helper()
	done := make(chan error, 1)
	action(func(err error) { done <- err })
	if err := <-done; err != nil {
		s.t.Errorf("clienttest: %s %q: %v", name, key, err)
	}
}

// Revoke takes a lock away from its holder, as an admin can, and the next waiter gets it. The test fails if the lock
// isn't held.
//
// Brokers from Start and NewBroker notice at once: the ticket ends, the context of the work or handle is cancelled, and
// Hold or Handle.Release returns client.ErrLost. Other brokers notice at their next renewal or release.
func (s *Server) Revoke(key string) {
	s.t.Helper()
	grant := s.service.Key(key)
	done := make(chan bool, 1)
	if grant.Held {
		s.service.ForceRelease(key, grant.Token, func(released bool, _ error) { done <- released })
	}
	if !grant.Held || !<-done {
		s.t.Errorf("clienttest: revoke %q: the lock is not held", key)
		return
	}
	s.renewEverywhere(key, grant.Token)
}

// renewEverywhere renews a grant through each broker. The answer tells its holder what has happened to it.
func (s *Server) renewEverywhere(key string, token uint64) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, broker := range s.brokers {
		err := broker.Renew(context.Background(), key, token, time.Second)
		if err != nil && !errors.Is(err, client.ErrNotCurrent) && !errors.Is(err, client.ErrClosed) {
			s.t.Errorf("clienttest: notify the holder of %q: %v", key, err)
		}
	}
}
