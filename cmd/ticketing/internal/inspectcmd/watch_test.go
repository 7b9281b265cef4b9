package inspectcmd

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// answers is an http.RoundTripper that returns the responses of a test.
type answers func(*http.Request) (*http.Response, error)

func (f answers) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func (f answers) remote() *admincli.Remote {
	return &admincli.Remote{Client: adminclient.Client{Servers: []adminclient.Endpoint{{URL: "http://h", Transport: f}}}}
}

// watch requests the events of its key and prints them, without the heartbeats. When the stream ends, it
// reconnects.
func TestWatch(t *testing.T) {
	lines := []string{
		`{"kind":"heartbeat"}`,
		`{"seq":"1","ago_ms":0,"kind":"granted","key":"order-42","token":"7","client":"web","address":"10.0.0.7:1","waited_ms":1200}`,
		`{"seq":"2","ago_ms":0,"kind":"expired","key":"a\rb\u202e","token":"8","held_for_ms":30000}`,
		`{"kind":"dropped","dropped":12}`,
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancelCause(t.Context())
		requests := 0
		r := answers(func(r *http.Request) (*http.Response, error) {
			if requests++; requests == 2 {
				stop(signals.Interrupted{Signal: syscall.SIGINT})
			}
			if got := r.URL.String(); got != "http://h/api/v1/events?key=order-42" {
				t.Errorf("requested %s", got)
			}
			return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(strings.Join(lines, "\n") + "\n"))}, nil
		}).remote()
		p := clitest.NewProgram()
		var out strings.Builder
		p.Stdout = &out
		if err := watchEvents(ctx, p, r, map[string][]string{"key": {"order-42"}}, true); err != nil {
			t.Error(err)
		}
		want := strings.Join(lines[1:], "\n") + "\n"
		if got := out.String(); got != want+want {
			t.Errorf("got\n%s\nwant twice\n%s", got, want)
		}
	})
}

func TestWatchTellsAFailedTryFromATimeout(t *testing.T) {
	for fields, want := range map[string]string{
		`"waited_ms":2`:                     "failed try",
		`"waited_ms":50,"wait_limit_ms":50`: "timeout",
		`"waited_ms":500,"standby":true`:    "timeout",
		`"waited_ms":30000`:                 "timeout",
	} {
		var out strings.Builder
		err := printEvents(&out, strings.NewReader(`{"kind":"timeout","key":"k",`+fields+"}"), false)
		if err != nil || !strings.Contains(out.String(), "  "+want+" ") {
			t.Errorf("%s: got %q and %v, want %s", fields, &out, err, want)
		}
	}
}

// The server sends a heartbeat every 15 s. If it hangs, watch closes the stream.
func TestWatchDetectsAHangingServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := answers(func(r *http.Request) (*http.Response, error) {
			from, to := io.Pipe()
			go func() {
				for range 10 {
					time.Sleep(15 * time.Second)
					io.WriteString(to, `{"kind":"heartbeat"}`+"\n")
				}
				<-r.Context().Done()
				to.CloseWithError(r.Context().Err())
			}()
			return &http.Response{StatusCode: http.StatusOK, Body: from}, nil
		}).remote()
		began := time.Now()
		err := followEvents(t.Context(), r, nil, func(stream io.Reader) error { return printEvents(io.Discard, stream, false) })
		if took := time.Since(began); !errors.Is(err, errNoData) || took != 150*time.Second+watchTimeout {
			t.Errorf("got %v after %v, want %v after %v", err, took, errNoData, 150*time.Second+watchTimeout)
		}
	})
}

func TestEventLines(t *testing.T) {
	noon := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	for _, test := range []struct {
		event events.Form
		want  string
	}{
		{events.Form{Kind: "granted", Key: "k", Token: "7", Client: "web", Address: "h:1", Waited: 1200},
			"12:00:00.000  long wait  k  web waited 1.2 s (the cause isn't recorded)  h:1  token 7"},
		{events.Form{Kind: "expired", Ago: 250, Key: "a\rb\u202e", Token: "8", Client: "web", Held: 30000},
			`11:59:59.750  expired    a\rb\u202e  The lock of web expired after 30 s  token 8`},
		{events.Form{Kind: events.Interrupted, Key: "k", Client: "web", Waited: 500},
			"12:00:00.000  still waiting  k  web has waited 500 ms"},
		{events.Form{Kind: "limit", Text: "waiters: accepting new acquires again"},
			"12:00:00.000  limit      waiters: accepting new acquires again"},
	} {
		if got := (&eventJSON{Form: test.event}).line(noon); got != test.want {
			t.Errorf("%+v: got\n%s\nwant\n%s", test.event, got, test.want)
		}
	}
	if got := (&eventJSON{Form: events.Form{Kind: "dropped"}, Dropped: 12}).line(noon); !strings.HasSuffix(got, "  12 events not shown: too many per second") {
		t.Errorf("dropped events: got %s", got)
	}
}

func TestWatchEscapesControlsInJSON(t *testing.T) {
	var out strings.Builder
	err := printEvents(&out, strings.NewReader("{\"key\":\"a\u202e\"}\n"), true)
	if want := `{"key":"a\u202e"}` + "\n"; err != nil || out.String() != want {
		t.Errorf("got %q, %v; want %q", out.String(), err, want)
	}
}
