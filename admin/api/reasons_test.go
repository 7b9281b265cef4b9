package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
)

// privateReason tries to end its quotation early.
const privateReason = `Bob"). "leaked". it\`

// actWithReasons carries out actions with privateReason, and pauses a job with a public reason.
func (w *world) actWithReasons() {
	holder, _ := w.session()
	waiter, _ := w.session()
	w.acquire(holder, "k", 0)
	w.acquire(waiter, "k", time.Minute)
	w.runJob("report", lock.Failed)
	time.Sleep(time.Second)
	var k apitypes.KeyDetails
	w.get("/key?key=k", &k)
	for _, step := range [][2]string{
		{"pause-job", `"key":"report","for_ms":60000,"reason":"maintenance"`},
		{"resume-job", fmt.Sprintf(`"key":"report","reason":%q`, privateReason)},
		{"drop-waiter", fmt.Sprintf(`"key":"k","waiter":%q,"reason":%q`, k.Queue[0].ID, privateReason)},
		{"force-release?now=1", fmt.Sprintf(`"key":"k","token":%q,"reason":%q`, k.Row.Token, privateReason)},
		{"drain", fmt.Sprintf(`"reason":%q`, privateReason)},
	} {
		if status, code := w.act(step[0], "{"+step[1]+"}"); status != http.StatusOK {
			w.t.Fatalf("%s: got %d %s", step[0], status, code)
		}
		time.Sleep(time.Second)
	}
}

// readEverything returns a role's answers by their paths: of all reading routes, and of each problem's page.
func (w *world) readEverything(role access.Role) map[string]string {
	paths := []string{
		"/key?key=k", "/job?key=report", "/timeline?key=k", "/client?name=web", "/search?q=k", "/contention/key?key=k",
		"/activity?q=leaked", "/activity?search=leak*", "/problems?requests=1",
	}
	for _, rt := range w.api.routes() {
		if rt.method == http.MethodGet && rt.need != needsStream {
			paths = append(paths, rt.path)
		}
	}
	var list struct{ Rows []struct{ ID string } }
	if err := json.Unmarshal(w.as(role, http.MethodGet, "/problems", "").Body.Bytes(), &list); err != nil {
		w.t.Fatal(err)
	}
	for _, row := range list.Rows {
		paths = append(paths, "/problem?id="+url.QueryEscape(row.ID))
	}
	answers := map[string]string{}
	for _, path := range paths {
		got := w.as(role, http.MethodGet, path, "")
		if strings.HasPrefix(path, "/problem?") && got.Code != http.StatusOK {
			w.t.Errorf("%s: got %d", path, got.Code)
		}
		answers[path] = got.Body.String()
	}
	return answers
}

func TestViewersCannotReadAReasonForTheAuditLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.actWithReasons()
		for _, wait := range []time.Duration{0, 10 * time.Minute} { // later, the problems come from the store
			time.Sleep(wait)
			viewer, operator := w.readEverything(access.Viewer), w.readEverything(access.Operator)
			for path, body := range viewer {
				if strings.Contains(body, "leaked") || strings.Contains(body, "Bob") {
					t.Errorf("a viewer's %s: %s", path, body)
				}
			}
			if found := viewer["/activity?q=leaked"] + viewer["/activity?search=leak*"]; strings.Contains(found, "drop-waiter") {
				t.Errorf("a viewer can search the reasons: %s", found)
			}
			for _, path := range []string{"/activity", "/activity?q=leaked", "/timeline?key=k", "/problems"} {
				if !strings.Contains(operator[path], "leaked") {
					t.Errorf("an operator's %s lacks the reason: %s", path, operator[path])
				}
			}
			for path, texts := range map[string][]string{
				"/activity": {"drop-waiter", "maintenance"},
				"/problems": {"removed a waiter", "by force", `was \"maintenance\"`},
			} {
				for _, text := range texts {
					if !strings.Contains(viewer[path], text) {
						t.Errorf("a viewer's %s lacks %q: %s", path, text, viewer[path])
					}
				}
			}
		}
	})
}

func TestTheStreamHasAReasonForTheAuditLogOnlyForOperators(t *testing.T) {
	for role, want := range map[access.Role]bool{access.Viewer: false, access.Operator: true} {
		synctest.Test(t, func(t *testing.T) {
			w, got, ended := newWorld(t), httptest.NewRecorder(), make(chan struct{})
			go func() {
				defer close(ended)
				r := httptest.NewRequest(http.MethodGet, prefix+"/events", nil)
				w.mux.ServeHTTP(deadlines{got}, r.WithContext(access.WithUser(t.Context(), access.User{Role: role})))
			}()
			synctest.Wait()
			w.actWithReasons()
			w.api.Stop()
			<-ended
			if text := got.Body.String(); strings.Contains(text, "leaked") != want || !strings.Contains(text, "maintenance") {
				t.Errorf("%s: got %s", role, text)
			}
		})
	}
}
