package forward

import (
	"context"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/node"
)

// The leader receives the user, but no credentials. The answer names the leader.
func TestFollowerForwardsToTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		a := c["n2"].ask("POST", "/api/v1/actions/force-release?x=1&y=%2F", strings.NewReader(`{"key":"k"}`), func(r *http.Request) {
			r.Header.Set("Authorization", "Bearer Zoë & Söhne:admin")
			r.Header.Set("Content-Type", "application/json")
			r.Header.Set("Cookie", "session=secret")
			r.Header.Set("Origin", "http://console")
			r.Header.Set("X-Forwarded-For", "10.0.0.1")
		})
		if a.status != 200 || a.body != "n1" || a.header.Get("Ticketing-Node") != "n1" {
			t.Fatalf("got %+v", a)
		}
		got := c["n1"].requests()
		if len(got) != 1 || len(c["n2"].requests()) != 0 {
			t.Fatalf("requests to n1: %+v, to n2: %+v", got, c["n2"].requests())
		}
		one := got[0]
		if want := (User{Name: "Zoë & Söhne", Role: "admin", Address: "pipe", Node: "n2"}); one.who != want {
			t.Errorf("user: got %+v, want %+v", one.who, want)
		}
		if one.method != "POST" || one.path != "/api/v1/actions/force-release?x=1&y=%2F&now=0" || one.body != `{"key":"k"}` || one.forwardedBy != "n2" {
			t.Errorf("request: got %+v", one)
		}
		if one.header.Get("Content-Type") != "application/json" {
			t.Errorf("headers of the request: got %v", one.header)
		}
		for name := range one.header {
			if strings.HasPrefix(name, "Ticketing-") || slices.Contains([]string{"Authorization", "Cookie", "Origin", "X-Forwarded-For"}, name) {
				t.Errorf("the leader received the header %s", name)
			}
		}
		if len(a.header["Set-Cookie"]) > 0 || len(a.header["Content-Security-Policy"]) != 1 {
			t.Errorf("headers of the answer: got %v", a.header)
		}
	})
}

func TestWhichRequestsAreForwarded(t *testing.T) {
	for path, forwarded := range map[string]bool{
		"/api/v1/keys?q=k":              true,
		"/api/v1/keys?other=0":          true,
		"/api/v1/key?key=here%3D1":      true,
		"/api/v1/cluster":               true,
		"/api/v1/actions/transfer":      true,
		"/api/v1/actions/snapshot":      true,
		"/api/v1/nodes":                 false,
		"/api/v1/nodeless":              true,
		"/api/v1/keys?local=1":          false,
		"/api/v1/keys?q=x&local=1":      false,
		"/api/v1/node":                  false,
		"/api/v1/session":               false,
		"/api/v1/actions/drain":         false,
		"/api/v1/actions/drain?other=0": false,
		"/api/v1/%61ctions/drain":       false,
		"/api/v1/../v1/actions/drain":   false,
		"/api/v1/x/../actions/drain":    false,
		"/api/v1//actions/drain":        false,
		"/api/v1/actions/./drain":       false,
		"/api/v1/actions/drain/":        false,
		"/api/v1":                       false,
		"/api/v2/keys":                  false,
		"/":                             false,
		"/metrics":                      false,
		"/livez":                        false,
		"/keys/api/v1/keys":             false,
		"/signin?code=/api/v1/keys":     false,
		"/debug/pprof/heap?x=/api/v1/x": false,
	} {
		t.Run(path, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := cluster(t, "n1", "n2")
				c["n2"].ask("GET", path, nil)
				if got := len(c["n1"].requests()) > 0 || c["n2"].dialled() > 0; got != forwarded {
					t.Errorf("forwarded: got %t, want %t", got, forwarded)
				}
				if a := c["n1"].ask("GET", "/api/v1/keys", nil); a.body != "n1" || a.header.Get("Ticketing-Node") != "n1" || c["n1"].dialled() > 0 {
					t.Errorf("request to the leader: got %+v", a)
				}
			})
		})
	}
	t.Run("a single server", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			one := cluster(t, "n1")["n1"]
			one.mu.Lock()
			one.state = node.State{Role: node.Single, Serving: true}
			one.mu.Unlock()
			if a := one.ask("GET", "/api/v1/keys", nil); a.status != 200 || a.header["Ticketing-Node"] != nil {
				t.Errorf("got %+v", a)
			}
			if err := one.forward.Serve(nil, nil); err != nil {
				t.Errorf("Serve without a listener: got %v", err)
			}
		})
	})
}

// Unauthenticated requests must not cause traffic between the nodes.
func TestUnauthenticatedRequestsAreNotForwarded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		a := c["n2"].ask("GET", "/api/v1/keys", nil, func(r *http.Request) { r.Header.Del("Authorization") })
		if a.status != http.StatusUnauthorized || c["n2"].dialled() != 0 {
			t.Errorf("got %+v after %d dials", a, c["n2"].dialled())
		}
	})
}

// Neither the follower nor the leader may trust Ticketing-* headers from outside.
func TestForgedUserHeadersAreIgnored(t *testing.T) {
	claims := map[string]func(*http.Request){
		"all headers": func(r *http.Request) {
			for _, h := range []string{"User", "Role", "Address", "Node", "Forwarded", "By"} {
				r.Header.Set("Ticketing-"+h, "mallory")
			}
			r.Header.Set("Ticketing-Role", "admin")
		},
		"other upper and lower case": func(r *http.Request) {
			r.Header["ticketing-user"], r.Header["TICKETING-ROLE"], r.Header["tIcKeTiNg-nOdE"] = []string{"mallory"}, []string{"admin"}, []string{"n1"}
		},
		"duplicates": func(r *http.Request) {
			r.Header["Ticketing-User"], r.Header["Ticketing-Role"] = []string{"mallory", "mallory"}, []string{"admin", "admin"}
		},
		"removing the real headers": func(r *http.Request) {
			r.Header.Set("Ticketing-User", "mallory")
			r.Header.Set("Connection", "Ticketing-User, Ticketing-Role, Ticketing-Node, Ticketing-Address")
		},
		"in a trailer": func(r *http.Request) {
			r.Trailer = http.Header{"Ticketing-User": {"mallory"}, "Ticketing-Role": {"admin"}}
			r.ContentLength = -1
		},
		"in the name itself": func(r *http.Request) {
			r.Header.Set("Authorization", "Bearer mallory%0d%0aTicketing-Role%3A+admin\t:operator")
		},
	}
	for what, claim := range claims {
		t.Run(what, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := cluster(t, "n1", "n2")
				for _, id := range []string{"n1", "n2"} {
					if a := c[id].ask("POST", "/api/v1/actions/x", strings.NewReader("x"), claim); a.status != 200 {
						t.Errorf("%s: got %+v", id, a)
					}
				}
				got := c["n1"].requests()
				if len(got) != 2 {
					t.Fatalf("requests: got %+v", got)
				}
				for i, one := range got {
					from := []string{"", "n2"}[i]
					name := "alice"
					if what == "in the name itself" {
						name = "mallory%0d%0aTicketing-Role%3A+admin\t"
					}
					if want := (User{Name: name, Role: "operator", Address: "pipe", Node: from}); one.who != want {
						t.Errorf("user: got %+v, want %+v", one.who, want)
					}
					for h := range one.header {
						if strings.HasPrefix(strings.ToLower(h), "ticketing-") {
							t.Errorf("the handler received the header %s", h)
						}
					}
				}
			})
		})
	}
}

// Only a node may forward requests. It must name itself correctly and name a user.
func TestForwardedRequestsAreChecked(t *testing.T) {
	good := http.Header{"Ticketing-User": {"alice"}, "Ticketing-Role": {"viewer"}, "Ticketing-Address": {"a"}, "Ticketing-Node": {"n2"}}
	with := func(name string, values ...string) http.Header {
		h := good.Clone()
		h[name] = values
		return h
	}
	n2 := &link.Identity{ID: "n2"}
	for what, test := range map[string]struct {
		from   *link.Identity // nil: an unauthenticated connection
		header http.Header
		path   string
		status int
	}{
		"a node":                   {n2, good, "/api/v1/keys", 200},
		"unauthenticated":          {nil, good, "/api/v1/keys", 403},
		"no id":                    {&link.Identity{}, good, "/api/v1/keys", 403},
		"the name of another node": {&link.Identity{ID: "n3"}, good, "/api/v1/keys", 403},
		"only the node header":     {n2, http.Header{"Ticketing-Node": {"n2"}}, "/api/v1/keys", 400},
		"no user":                  {n2, with("Ticketing-User"), "/api/v1/keys", 400},
		"an empty user":            {n2, with("Ticketing-User", ""), "/api/v1/keys", 400},
		"two users":                {n2, with("Ticketing-User", "a", "b"), "/api/v1/keys", 400},
		"no role":                  {n2, with("Ticketing-Role", ""), "/api/v1/keys", 400},
		"the role none":            {n2, with("Ticketing-Role", "none"), "/api/v1/keys", 400},
		"two roles":                {n2, with("Ticketing-Role", "viewer", "admin"), "/api/v1/keys", 400},
		"a long user":              {n2, with("Ticketing-User", strings.Repeat("a", maxWord+1)), "/api/v1/keys", 400},
		"an invalid encoding":      {n2, with("Ticketing-User", "%zz"), "/api/v1/keys", 400},
		"a drain":                  {n2, good, "/api/v1/actions/drain", 404},
		"a session":                {n2, good, "/api/v1/session", 404},
		"a local request":          {n2, good, "/api/v1/keys?local=1", 404},
		"metrics":                  {n2, good, "/metrics", 404},
		"a profile":                {n2, good, "/debug/pprof/heap", 404},
		"an unclean path":          {n2, good, "/api/v1/x/../actions/drain", 404},
	} {
		t.Run(what, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n1 := cluster(t, "n1")["n1"]
				transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
					return n1.streams.dial(ctx, func(c net.Conn) net.Conn {
						if test.from == nil {
							return c
						}
						return stream{c, *test.from}
					})
				}}
				req, err := http.NewRequest("GET", "http://n1"+test.path, nil)
				if err != nil {
					t.Fatal(err)
				}
				req.Header = test.header.Clone()
				res, err := transport.RoundTrip(req)
				if err != nil {
					t.Fatal(err)
				}
				io.Copy(io.Discard, res.Body)
				res.Body.Close()
				if res.StatusCode != test.status || (len(n1.requests()) > 0) != (test.status == 200) {
					t.Errorf("got status %d, want %d; requests: %+v", res.StatusCode, test.status, n1.requests())
				}
			})
		})
	}
}

// Operators and users on a node's machine always have the role admin, on all nodes, whatever their
// headers say.
func TestAdministratorsByCertificate(t *testing.T) {
	claims := http.Header{"Ticketing-Role": {"viewer"}, "Ticketing-User": {"root"}, "Ticketing-Address": {"10.0.0.1"}}
	for what, test := range map[string]struct {
		from   link.Identity
		header http.Header
		name   string
	}{
		"an operator":             {link.Identity{ID: "alice", Operator: true}, claims, "alice"},
		"an operator without TLS": {link.Identity{Operator: true}, claims, "operator"},
		"a node's user":           {link.Identity{ID: "n3"}, claims, "root@n3"},
		"a node's unknown user":   {link.Identity{ID: "n3"}, http.Header{}, "unknown@n3"},
	} {
		t.Run(what, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				all := cluster(t, "n1", "n2")
				transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
					return all["n2"].streams.dial(ctx, func(c net.Conn) net.Conn { return stream{c, test.from} })
				}}
				for path, node := range map[string]string{"/api/v1/keys": "n1", "/api/v1/keys?local=1": "n2", "/api/v1/node": "n2"} {
					req, err := http.NewRequest("GET", "http://n2"+path, nil)
					if err != nil {
						t.Fatal(err)
					}
					req.Header = test.header.Clone()
					res, err := transport.RoundTrip(req)
					if err != nil {
						t.Fatal(err)
					}
					io.Copy(io.Discard, res.Body)
					res.Body.Close()
					list := all[node].requests()
					if res.StatusCode != http.StatusOK || len(list) == 0 {
						t.Fatalf("%s: status %d, requests to %s: %+v", path, res.StatusCode, node, list)
					}
					if who := list[len(list)-1].who; who.Name != test.name || who.Role != RoleAdmin {
						t.Errorf("%s: got the user %+v, want %s", path, who, test.name)
					}
				}
			})
		})
	}
}

// Two nodes may each consider the other one the leader. A request must not go back and forth.
func TestRequestsAreForwardedOnlyOnce(t *testing.T) {
	for _, what := range []string{"local", "the whole handler"} {
		t.Run(what, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := cluster(t, "n1", "n2", "n3")
				c["n1"].follow("n2")
				c["n2"].follow("n1")
				if what != "local" {
					whole := c["n2"].forward.Handler(c["n2"].local())
					inner := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
						// This happens if the node loses the leadership between the two checks.
						whole.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), forwardedKey{}, "n1")))
					})
					w := newRecorder()
					r, _ := http.NewRequest("GET", "http://n2/api/v1/keys", nil)
					inner.ServeHTTP(w, r)
					if w.code != 503 || c["n2"].dialled() != 0 {
						t.Errorf("got status %d after %d dials", w.code, c["n2"].dialled())
					}
					return
				}
				for _, method := range []string{"GET", "POST"} {
					a := c["n1"].ask(method, "/api/v1/keys", nil)
					p := a.problem(t)
					if a.status != 503 || p.Code != "unavailable" || p.Leader == nil || p.Leader.ID != "n1" || a.header.Get("Retry-After") == "" {
						t.Errorf("got %d %+v", a.status, p)
					}
				}
				if c["n1"].dialled() != 2 || c["n2"].dialled() != 0 {
					t.Errorf("got %d and %d dials, want 2 and 0", c["n1"].dialled(), c["n2"].dialled())
				}
				c["n2"].follow("")
				if p := c["n1"].ask("GET", "/api/v1/keys", nil).problem(t); p.Code != "no_leader" || p.Leader != nil {
					t.Errorf("got %+v", p)
				}
			})
		})
	}
}

// recorder records a response.
type recorder struct {
	code   int
	header http.Header
	strings.Builder
}

func newRecorder() *recorder                    { return &recorder{code: 200, header: http.Header{}} }
func (w *recorder) Header() http.Header         { return w.header }
func (w *recorder) WriteHeader(code int)        { w.code = code }
func (w *recorder) Write(b []byte) (int, error) { return w.Builder.Write(b) }

// The error names the leader, if it is known.
func TestUnreachableLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		c["n2"].follow("")
		a := c["n2"].ask("GET", "/api/v1/keys", nil)
		if p := a.problem(t); a.status != 503 || p.Code != "no_leader" || p.Leader != nil || p.Hint == "" || a.header.Get("Ticketing-Node") != "n2" || a.header.Get("Cache-Control") != "no-store" {
			t.Errorf("without a leader: got %d %+v", a.status, p)
		}
		c["n2"].follow("n9")
		for _, method := range []string{"GET", "POST"} {
			a = c["n2"].ask(method, "/api/v1/keys", strings.NewReader("x"))
			p := a.problem(t)
			if a.status != 503 || p.Code != "unavailable" || !strings.Contains(p.Message, "leader n9 is unreachable from node n2: connection refused") || !strings.Contains(p.Hint, "n9:3") {
				t.Errorf("%s to an unreachable leader: got %d %+v", method, a.status, p)
			}
			if l := p.Leader; l == nil || l.ID != "n9" || l.Client != "n9:2" || l.Admin != "n9:3" {
				t.Errorf("leader: got %+v", l)
			}
		}
		if a := c["n2"].ask("GET", "/api/v1/keys?local=1", nil); a.status != 200 || a.body != "n2" {
			t.Errorf("local request: got %+v", a)
		}
	})
}

func TestErrorNamesARemovedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		for leader, want := range map[string]bool{remover: true, "n9": false} {
			c["n2"].follow(leader)
			if a := c["n2"].ask("GET", "/api/v1/keys", nil); strings.Contains(a.body, `"removed_node":"n2"`) != want {
				t.Errorf("with the leader %s: got %s", leader, a.body)
			}
		}
	})
}

// If a change gets no answer, its result is unknown.
func TestLeaderThatDoesNotAnswer(t *testing.T) {
	for what, silent := range map[string]http.HandlerFunc{
		"it closes the connection": func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		"it hangs":                 func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done(); panic(http.ErrAbortHandler) },
	} {
		t.Run(what, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := cluster(t, "n1", "n2")
				c["n1"].extra = silent
				began := time.Now()
				a := c["n2"].ask("GET", "/api/v1/x/y", nil)
				if p := a.problem(t); a.status != 503 || p.Code != "unavailable" || p.Leader == nil {
					t.Errorf("GET: got %d %+v", a.status, p)
				}
				a = c["n2"].ask("POST", "/api/v1/x/y", strings.NewReader("{}"))
				if p := a.problem(t); a.status != 502 || p.Code != "unknown" || p.Leader == nil || !strings.Contains(p.Message, "may have been carried out") {
					t.Errorf("POST: got %d %+v", a.status, p)
				}
				if took := time.Since(began); took > 2*answerTime {
					t.Errorf("both requests took %v", took)
				}
				if got := len(c["n1"].requests()); got != 2 {
					t.Errorf("got %d requests to the leader, want 2", got)
				}
			})
		})
	}
}

// A change must not use a stream that may be broken, because its result would be unknown.
func TestOnlyReadsReuseStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		for range 5 {
			c["n2"].ask("GET", "/api/v1/keys", nil)
		}
		if got := c["n2"].dialled(); got != 1 {
			t.Errorf("got %d dials for five reads, want 1", got)
		}
		for range 5 {
			c["n2"].ask("POST", "/api/v1/actions/x", nil)
		}
		if got := c["n2"].dialled(); got != 6 {
			t.Errorf("got %d dials for five changes, want 5", got-1)
		}
	})
}

func TestLargeBodiesAreRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		for what, body := range map[string]io.Reader{
			"of known length":   strings.NewReader(strings.Repeat("x", maxBody+1)),
			"of unknown length": io.MultiReader(strings.NewReader(strings.Repeat("x", maxBody+1))),
		} {
			a := c["n2"].ask("POST", "/api/v1/actions/x", body)
			if a.err != nil {
				t.Errorf("%s: %v", what, a.err)
			}
			if p := a.problem(t); a.status != 413 || p.Code != "too_large" {
				t.Errorf("%s: got %d %+v", what, a.status, p)
			}
		}
		for _, one := range c["n1"].requests() {
			if len(one.body) > maxBody {
				t.Errorf("the leader read %d bytes", len(one.body))
			}
		}
		if a := c["n2"].ask("POST", "/api/v1/actions/x", strings.NewReader(strings.Repeat("x", maxBody))); a.status != 200 {
			t.Errorf("body at the limit: got %+v", a)
		}
	})
}

func TestOldLeaderAnswersTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2", "n3")
		c["n1"].extra = func(w http.ResponseWriter, r *http.Request) {
			for _, m := range c {
				m.follow("n3")
			}
			time.Sleep(10 * leaderLook)
			io.WriteString(w, "done")
		}
		if a := c["n2"].ask("POST", "/api/v1/x/transfer", nil); a.status != 200 || a.body != "done" {
			t.Errorf("got %+v", a)
		}
		if a := c["n2"].ask("GET", "/api/v1/keys", nil); a.body != "n3" {
			t.Errorf("after the transfer: got %+v", a)
		}
	})
}

func TestRequestLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		unblock := make(chan struct{})
		c["n1"].extra = func(http.ResponseWriter, *http.Request) { <-unblock }
		done := make(chan reply)
		for range maxRequests {
			go func() { done <- c["n2"].ask("GET", "/api/v1/x/y", nil) }()
		}
		synctest.Wait()
		a := c["n2"].ask("GET", "/api/v1/keys", nil)
		if p := a.problem(t); a.status != 503 || p.Code != "too_many" {
			t.Errorf("above the limit: got %d %+v", a.status, p)
		}
		close(unblock)
		for range maxRequests {
			if a := <-done; a.status != 200 {
				t.Errorf("within the limit: got %+v", a)
			}
		}
		if a := c["n2"].ask("GET", "/api/v1/keys", nil); a.status != 200 {
			t.Errorf("after the others: got %+v", a)
		}
	})
}

func TestLargeAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		large := strings.Repeat("0123456789abcdef", 64<<10)
		c["n1"].extra = func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/octet-stream")
			io.WriteString(w, large)
		}
		if a := c["n2"].ask("POST", "/api/v1/x/y", nil); a.err != nil || a.body != large || a.header.Get("Content-Type") != "application/octet-stream" {
			t.Errorf("got %d with %d bytes, %v", a.status, len(a.body), a.err)
		}
		c["n1"].extra = func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, large)
			panic(http.ErrAbortHandler)
		}
		if a := c["n2"].ask("POST", "/api/v1/x/y", nil); a.err == nil {
			t.Error("an incomplete answer was not detected")
		}
	})
}

func TestCloseAbortsRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		c["n1"].extra = func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
		done := make(chan reply)
		go func() { done <- c["n2"].ask("POST", "/api/v1/x/y", nil) }()
		synctest.Wait()
		began := time.Now()
		c["n2"].forward.Close()
		c["n2"].forward.Close()
		if a := <-done; a.status != 502 {
			t.Errorf("got %+v", a)
		}
		if took := time.Since(began); took != 0 {
			t.Errorf("Close took %v", took)
		}
		a := c["n2"].ask("GET", "/api/v1/keys", nil)
		if p := a.problem(t); a.status != 503 || p.Code != "unavailable" {
			t.Errorf("after Close: got %d %+v", a.status, p)
		}
		if err := c["n2"].forward.Serve(newMemListener(), c["n2"].local()); err != nil {
			t.Errorf("Serve: %v", err)
		}
	})
}

func TestAReadDoesNotWaitForADeposedLeader(t *testing.T) {
	for _, next := range []string{"n3", "n2", ""} {
		synctest.Test(t, func(t *testing.T) {
			c := cluster(t, "n1", "n2", "n3")
			c["n1"].extra = func(_ http.ResponseWriter, r *http.Request) {
				c["n2"].follow(next)
				<-r.Context().Done()
			}
			start := time.Now()
			a := c["n2"].ask("GET", "/api/v1/x/hangs", nil)
			took, message := time.Since(start), a.problem(t).Message
			if a.status != 503 || took > leaderLook+lastAnswerTime || !strings.Contains(message, "no longer the leader") {
				t.Errorf("with the new leader %q: got %d %q after %v", next, a.status, message, took)
			}
		})
	}
}
