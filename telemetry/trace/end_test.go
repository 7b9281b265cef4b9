package trace

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
)

func TestWaitAndPlaceAttributes(t *testing.T) {
	for _, hashed := range []bool{false, true} {
		list := record(t, Config{Sample: 1, Address: "locks.example:5225", HashKeys: hashed}, func(tracer *Tracer) {
			decide(tracer, service.AcquireEvent{
				Result: service.AcquireTimedOut, Wait: time.Hour, Waited: 12 * time.Second, Namespace: &service.Namespace{Prefix: "web/"},
			})
		})
		got := map[string]string{}
		for _, a := range list[0].Spans[0].Attributes {
			got[string(a.Key)] = a.Value.String()
		}
		right := got["ticketing.wait_limit_s"] == "3600" && got["ticketing.waited_s"] == "12" && got["server.address"] == "locks.example"
		if !right || got["server.port"] != "5225" || (got["ticketing.namespace"] == "web/") == hashed {
			t.Errorf("with hashed keys %t: got %v", hashed, got)
		}
	}
}
