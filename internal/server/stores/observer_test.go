package stores

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/observe/requests"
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
	})
}
