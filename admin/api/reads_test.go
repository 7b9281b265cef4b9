package api

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

// neverWait has the reading routes that answer however busy the server is. Before you add one, run
// BenchmarkViewers in cmd/ticketing/internal/servecmd.
var neverWait = []string{
	"/node", "/overview", "/cluster", "/nodes", "/appliances", "/admission", // health
	"/memory", "/notified", // copying between nodes
	"/config", "/settings", "/settings/changes", "/bundle", "/backups", "/trial-token", // for admins' actions
	"/key", "/job", "/connections", // for the commands and actions that stop a holder or close a connection
	"/events", "/feed", "/openapi.yaml",
}

// occupy takes all places for reads, until the returned function is called.
func (w *world) occupy() (leave func()) {
	var reads sync.WaitGroup
	done := make(chan struct{})
	for range maxReads {
		reads.Go(func() {
			w.api.reads.serve(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil),
				func(http.ResponseWriter, *http.Request) error {
					<-done
					return nil
				})
		})
	}
	synctest.Wait()
	return func() {
		close(done)
		reads.Wait()
	}
}

func isBusy(got *httptest.ResponseRecorder) bool {
	hasCode := strings.Contains(got.Body.String(), `"code":"too_many"`)
	return got.Code == http.StatusTooManyRequests && hasCode && got.Header().Get("Retry-After") != ""
}

func TestOnlyExpensiveReadsShareTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.occupy()()
		for _, rt := range w.api.routes() {
			got := w.send(rt, "")
			waits := rt.method == http.MethodGet && !slices.Contains(neverWait, rt.path)
			if isBusy(got) != waits {
				t.Errorf("%s %s: got %d %.200s", rt.method, rt.path, got.Code, got.Body)
			}
		}
	})
}

func TestReadsWaitInALimitedQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		leave := w.occupy()
		var viewers sync.WaitGroup
		for range maxWaitingReads {
			viewers.Go(func() {
				if got := w.as(access.Viewer, http.MethodGet, "/timeline?match=*", ""); got.Code != http.StatusOK {
					t.Errorf("a read that has waited: got %d %s", got.Code, got.Body)
				}
			})
		}
		time.Sleep(maxReadWait - time.Second)

		began := time.Now()
		got := w.as(access.Viewer, http.MethodGet, "/keys", "")
		if !isBusy(got) || time.Since(began) > 0 {
			t.Errorf("with a full queue: got %d %s after %v", got.Code, got.Body, time.Since(began))
		}
		leave()
		viewers.Wait()
	})
}

func TestReadWaitsForALimitedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.occupy()()
		began := time.Now()
		got := w.as(access.Viewer, http.MethodGet, "/keys", "")
		if !isBusy(got) || time.Since(began) != maxReadWait {
			t.Errorf("got %d %s after %v", got.Code, got.Body, time.Since(began))
		}
	})
}

func TestNoReadHasAPlaceWhileItAsksAnotherNode(t *testing.T) {
	w := newWorld(t)
	w.node.state = node.State{Clustered: true, ID: "n1", Role: replica.Leader, Serving: true}
	var mu sync.Mutex
	var path string
	asking := map[string]bool{}
	w.api.Ask = func(context.Context, replica.Member, string, url.Values, any) error {
		mu.Lock()
		defer mu.Unlock()
		asking[path] = true
		if len(w.api.reads.places) > 0 {
			t.Errorf("%s has a place while it asks another node", path)
		}
		return errors.New("connection refused")
	}
	for _, rt := range w.api.routes() {
		if !rt.isLimited {
			continue
		}
		query := url.Values{}
		for _, name := range []string{"all_nodes", "name"} {
			if slices.Contains(rt.parameters, name) {
				query.Set(name, "1")
			}
		}
		path = rt.path
		w.as(access.Admin, rt.method, rt.path+"?"+query.Encode(), "")
	}
	if !asking["/audit"] || !asking["/client"] || !asking["/clients"] {
		t.Errorf("only these routes have asked: %v", asking)
	}
}

func TestReadNeedsAPlaceAgainAfterAskingOtherNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.node.state = node.State{Clustered: true, ID: "n1", Role: replica.Leader, Serving: true}
		w.api.Ask = func(ctx context.Context, _ replica.Member, _ string, _ url.Values, _ any) error {
			<-ctx.Done()
			return ctx.Err()
		}
		answered := make(chan *httptest.ResponseRecorder)
		go func() { answered <- w.as(access.Viewer, http.MethodGet, "/clients", "") }()
		synctest.Wait()
		defer w.occupy()()
		if got := <-answered; !isBusy(got) {
			t.Errorf("got %d %s", got.Code, got.Body)
		}
	})
}

// stalledBrowser accepts no data until resume is closed.
type stalledBrowser struct {
	http.ResponseWriter
	resume chan struct{}
}

func (b stalledBrowser) Write(data []byte) (int, error) {
	<-b.resume
	return len(data), nil
}

func TestStalledBrowsersKeepLimitedMemoryAndNoPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const stalled = 4 * maxReads
		limit, large := newReadLimit(), make([]byte, maxUnsentBytes/stalled)
		read := func(to http.ResponseWriter, body []byte) error {
			return limit.serve(to, httptest.NewRequest(http.MethodGet, "/", nil),
				func(w http.ResponseWriter, _ *http.Request) error {
					_, err := w.Write(body)
					return err
				})
		}
		resume := make(chan struct{})
		for range stalled {
			go func() {
				if err := read(stalledBrowser{httptest.NewRecorder(), resume}, large); err != nil {
					t.Errorf("an answer that fits: %v", err)
				}
			}()
		}
		synctest.Wait()

		refused := httptest.NewRecorder()
		if err := read(refused, large); !errors.Is(err, errBusy) || refused.Body.Len() > 0 {
			t.Errorf("one more large answer: got %v and %d bytes", err, refused.Body.Len())
		}
		if err := read(httptest.NewRecorder(), large[:smallAnswerBytes]); err != nil {
			t.Errorf("a small answer: %v", err)
		}
		close(resume)
		synctest.Wait()
		if err := read(httptest.NewRecorder(), large); err != nil {
			t.Errorf("a large answer after the others were sent: %v", err)
		}
	})
}
