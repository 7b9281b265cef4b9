package api

import (
	"encoding/json"
	"net/http"
	"net/url"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

const (
	// beatTime is the interval of heartbeats.
	beatTime = 15 * time.Second
	// stallTime is how long a client may accept no data.
	stallTime = 10 * time.Second
	// leaderLook is how often a stream checks that this node still serves.
	leaderLook = time.Second
)

// events streams events as lines of JSON until the client disconnects.
func (a *lockRoutes) events(w http.ResponseWriter, r *http.Request) error {
	filter, err := filterOf(r.URL.Query())
	if err != nil {
		return err
	}
	ended, leave := a.Attend(r.Context())
	defer leave()
	watch := a.Events.Watch(filter)
	defer watch.Close()
	s := &stream{to: http.NewResponseController(w), json: json.NewEncoder(w)}
	s.isOperator = access.Of(r.Context()).Role >= access.Operator
	if err := s.to.SetReadDeadline(time.Time{}); err != nil { // streams last longer than other requests
		return err
	}
	s.json.SetEscapeHTML(false)
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Cache-Control", "no-store")
	beat := time.NewTicker(beatTime)
	defer beat.Stop()
	look := time.NewTicker(leaderLook)
	defer look.Stop()
	local := r.URL.Query().Get("local") == "1"
	err = s.tell(beatForm{"heartbeat"}) // sends the response header
	for err == nil {
		select {
		case e, ok := <-watch.Events():
			if !ok {
				return nil
			}
			err = s.all(e, watch)
		case <-beat.C:
			err = s.tell(beatForm{"heartbeat"})
		case <-look.C:
			// Only a serving node has events. The client reconnects, and finds the leader or the reason.
			if !local && checkServing(a.Node) != nil {
				return nil
			}
		case <-ended:
			return nil
		case <-a.stop:
			return nil
		case <-r.Context().Done():
			return nil
		}
	}
	return nil // the client has disconnected
}

// filterOf reads the event filter from the query.
func filterOf(v url.Values) (events.Filter, error) {
	renewals, err := boolParameter(v, "renewals")
	f := events.Filter{Key: v.Get("key"), Renewals: renewals}
	switch {
	case err != nil:
		return f, err
	case f.Key != "" && !validKey(f.Key):
		return f, badRequest(messageInvalidKey)
	case f.Renewals && f.Key == "":
		return f, badRequest("renewals=1 needs the parameter key")
	}
	return f, nil
}

type beatForm struct {
	Kind string `json:"kind"`
}

type droppedForm struct {
	Kind    string `json:"kind"`
	Dropped uint64 `json:"dropped"`
}

type stream struct {
	to         *http.ResponseController
	json       *json.Encoder
	isOperator bool
}

// all sends an event and all others that are already queued.
func (s *stream) all(e events.Event, watch *events.Watch) error {
	if err := s.deadline(); err != nil {
		return err
	}
	for {
		if n := watch.Dropped(); n > 0 {
			if err := s.json.Encode(droppedForm{"dropped", n}); err != nil {
				return err
			}
		}
		if err := s.json.Encode(e.FormFor(s.isOperator, time.Now())); err != nil {
			return err
		}
		select {
		case next, ok := <-watch.Events():
			if ok {
				e = next
				continue
			}
		default:
		}
		return s.to.Flush()
	}
}

// deadline extends the write deadline, because a stream outlives those of other answers.
func (s *stream) deadline() error { return s.to.SetWriteDeadline(time.Now().Add(stallTime)) }

func (s *stream) tell(v any) error {
	if err := s.deadline(); err != nil {
		return err
	}
	if err := s.json.Encode(v); err != nil {
		return err
	}
	return s.to.Flush()
}
