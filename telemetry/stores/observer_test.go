package stores

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

func TestARetriedCallIsOneRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, start := New(1<<20, 1<<20), time.Now()
		defer s.Stop()
		go s.Requests.Run(t.Context(), func() bool { return true })
		synctest.Wait()
		s.AttemptRefused(&service.AcquireEvent{At: time.Now(), Key: "k", Result: service.AcquireBusy})
		s.AcquireDecided(&service.AcquireEvent{At: time.Now(), Key: "k", Result: service.AcquireGranted, Token: 1})
		time.Sleep(time.Minute)

		got := s.Requests.Report(requests.Query{From: start, To: time.Now()}).Total.Outcomes
		if want := (requests.Outcomes{Requests: 1, Granted: 1}); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
		activity := s.History.Activity(history.ActivityQuery{From: units.UnixMicros(start), To: units.UnixMicros(time.Now())})
		if n := activity.Counts[history.TopicRejection]; n != 1 {
			t.Errorf("the history has %d rejections, want 1", n)
		}
	})
}

func TestReleasedAndExpiredLocksCountAsHoldsButALateReleaseDoesNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, start := New(1<<20, 1<<20), time.Now()
		defer s.Stop()
		go s.Requests.Run(t.Context(), func() bool { return true })
		synctest.Wait()
		end := func(token uint64) service.End { return service.End{At: time.Now(), Token: token, Held: time.Second} }
		s.ReleaseDecided(&service.ReleaseEvent{Key: "k", End: end(1), Current: true})
		s.LeaseEnded(&service.LeaseEvent{Key: "k", End: end(2)})
		s.ReleaseDecided(&service.ReleaseEvent{Key: "k", End: end(2)})
		time.Sleep(time.Minute)

		got := s.Requests.Report(requests.Query{From: start, To: time.Now()}).Total
		if got.Hold.Count != 2 || got.Expired != 1 {
			t.Errorf("got %d holds of which %d expired, want 2 and 1", got.Hold.Count, got.Expired)
		}
	})
}
