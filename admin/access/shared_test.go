package access

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access/openid"
)

// testCluster has the nodes a, b and c with the same credentials and grants.
type testCluster struct {
	nodes  map[string]*testServer
	frozen atomic.Bool
	asked  atomic.Int64
}

func providerWith(grants ...Grant) *Provider {
	return &Provider{Client: openid.New(openid.Config{Issuer: "https://localhost"}), Grants: grants}
}

func inCluster(t *testing.T, test func(t *testing.T, c *testCluster, a, b *testServer)) {
	synctest.Test(t, func(t *testing.T) {
		c := &testCluster{nodes: map[string]*testServer{}}
		list, tokens := credentials(t)
		for _, id := range []string{"a", "b", "c"} {
			c.nodes[id] = newTestServer(t, Config{Suffix: id, Credentials: list, Provider: providerWith(grants...), Cluster: c})
			c.nodes[id].tokens = tokens
		}
		test(t, c, c.nodes["a"], c.nodes["b"])
	})
}

func (c *testCluster) Has(node string) bool { return c.nodes[node] != nil }

func (c *testCluster) Send(ctx context.Context, node, method, path string, query url.Values, into any) error {
	c.asked.Add(1)
	if c.frozen.Load() {
		<-ctx.Done()
		return ctx.Err()
	}
	ctx = WithUser(ctx, User{Name: "server", Role: Admin, Via: ViaCertificate})
	answer := httptest.NewRecorder()
	c.nodes[node].mux.ServeHTTP(answer, httptest.NewRequestWithContext(ctx, method, "/api/v1"+path+"?"+query.Encode(), nil))
	if answer.Code != http.StatusOK {
		return errors.New(answer.Body.String())
	}
	return json.Unmarshal(answer.Body.Bytes(), into)
}

// admit starts a session as if the provider had signed in a member of billing. It returns nil at the limit.
func (w *testServer) admit(subject string) *browser {
	p := w.access.currentProvider()
	who := p.personOf(&openid.User{Subject: subject, Name: "alice", Groups: []string{"billing"}})
	answer := httptest.NewRecorder()
	s := &session{user: p.userOf(who), person: who}
	secret, err := w.access.beginSession(answer, httptest.NewRequest("POST", "/", nil), s)
	if err != nil {
		return nil
	}
	return &browser{answer.Result().Cookies()[0], secret}
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestEachNodeAcceptsASessionWithItsOwnRights(t *testing.T) {
	inCluster(t, func(t *testing.T, c *testCluster, a, b *testServer) {
		person, local := a.admit("1"), a.signIn(Operator)
		for range 10 {
			if b.rights(person) != "viewer billing/" || b.rights(local) != "operator" {
				t.Fatalf("got %s and %s", b.rights(person), b.rights(local))
			}
		}
		if asked := c.asked.Load(); asked != 2 {
			t.Errorf("asked the home %d times about two sessions", asked)
		}

		b.access.SetProvider(providerWith(grant(ByGroup, "billing", Viewer)))
		if got := b.rights(person); got != "viewer" {
			t.Errorf("with another grant: got %s", got)
		}
		b.access.SetProvider(providerWith())
		others, _ := credentials(t) // the same names with other tokens
		b.access.SetCredentials(others)
		if b.signedIn(person) || b.signedIn(local) || !a.signedIn(person) {
			t.Error("a node did not follow its own grants and credentials")
		}
	})
}

func TestWithoutAProviderASessionStaysOnItsNode(t *testing.T) {
	inCluster(t, func(t *testing.T, c *testCluster, a, b *testServer) {
		b.access.SetProvider(nil)
		if b.signedIn(a.signIn(Admin)) || c.asked.Load() != 0 {
			t.Error("the session was shared")
		}
	})
}

func TestASignOutReachesAllNodes(t *testing.T) {
	for _, at := range []string{"a", "b", "c"} {
		inCluster(t, func(t *testing.T, c *testCluster, a, b *testServer) {
			cookie := a.admit("1")
			b.ask("GET", "/watch", "", withSession(cookie))
			deleted := c.nodes[at].ask("DELETE", "/api/v1/session", "", withSession(cookie)).Result().Cookies()[0]
			if a.signedIn(cookie) || c.nodes[at].signedIn(cookie) || deleted.Name != cookie.Name || deleted.MaxAge >= 0 {
				t.Errorf("still signed in after a sign-out on %s, which set %v", at, deleted)
			}
			pass(confirmTime)
			if b.signedIn(cookie) || !hasEnded(b.ended) {
				t.Errorf("b ignores a sign-out on %s", at)
			}
		})
	}
}

func TestANewSessionEndsTheBrowsersEarlierOne(t *testing.T) {
	inCluster(t, func(t *testing.T, _ *testCluster, a, b *testServer) {
		earlier := a.admit("1")
		later := b.signIn(Admin, withSession(earlier))
		if a.signedIn(earlier) || a.rights(later) != "admin" {
			t.Errorf("the earlier session has the rights %s, and the later one %s", a.rights(earlier), a.rights(later))
		}
	})
}

func TestUseOnAnyNodeCountsUntilTheSessionsTimeIsOver(t *testing.T) {
	inCluster(t, func(t *testing.T, _ *testCluster, a, b *testServer) {
		idle, clicking, watching := a.admit("1"), a.admit("2"), a.admit("3")
		b.signedIn(idle)
		b.ask("GET", "/watch", "", withSession(watching))
		for range 2 {
			pass(idleTime - time.Second)
			if !b.signedIn(clicking) {
				t.Fatal("a session in use has ended")
			}
		}
		if b.signedIn(idle) || hasEnded(b.ended) {
			t.Errorf("the idle session lives: %v, the socket has ended: %v", b.signedIn(idle), hasEnded(b.ended))
		}
		pass(sessionTime - 2*(idleTime-time.Second) + confirmTime)
		if b.signedIn(watching) || !hasEnded(b.ended) {
			t.Error("a session outlived its time")
		}
	})
}

func TestASessionEndsWithItsHome(t *testing.T) {
	inCluster(t, func(t *testing.T, c *testCluster, a, b *testServer) {
		cookie := a.admit("1")
		b.ask("GET", "/watch", "", withSession(cookie))
		c.frozen.Store(true)
		pass(confirmTime + homeTime)
		if !hasEnded(b.ended) {
			t.Error("the socket is still open")
		}

		began := time.Now()
		for range 50 { // the files of a page
			if b.signedIn(cookie) || c.nodes["c"].signedIn(cookie) {
				t.Fatal("still signed in")
			}
		}
		if took := time.Since(began); took > homeTime {
			t.Errorf("a page waited %v for the frozen home", took)
		}
	})
}

func TestUnknownCookiesCostLittle(t *testing.T) {
	inCluster(t, func(t *testing.T, c *testCluster, a, b *testServer) {
		for i := range maxMisses + 1 {
			b.signedIn(&browser{Cookie: &http.Cookie{Name: "ticketing-a", Value: fmt.Sprint(i)}})
		}
		if len(b.access.misses) > maxMisses || len(b.access.sessions) > 0 {
			t.Errorf("got %d misses and %d sessions", len(b.access.misses), len(b.access.sessions))
		}

		c.asked.Store(0)
		c.frozen.Store(true)
		b.signedIn(&browser{Cookie: &http.Cookie{Name: "ticketing-stranger", Value: "x"}})
		for i := range 20 {
			go b.signedIn(&browser{Cookie: &http.Cookie{Name: "ticketing-a", Value: fmt.Sprint("new", i)}})
		}
		synctest.Wait()
		if asked := c.asked.Load(); asked != maxQuestions {
			t.Errorf("got %d questions at once, want %d", asked, maxQuestions)
		}
		pass(homeTime)

		if answer := a.ask("GET", "/api/v1/session/shared", "", withToken(a.tokens[Admin])); answer.Code != http.StatusForbidden {
			t.Errorf("an admin acts as a node: got %d", answer.Code)
		}
	})
}

func TestAUserOfTheProviderDisplacesOnlyOwnSessions(t *testing.T) {
	inCluster(t, func(t *testing.T, _ *testCluster, a, _ *testServer) {
		other, first := a.admit("other"), a.admit("busy")
		pass(time.Second)
		for range maxSessions {
			a.admit("busy")
		}
		if a.signedIn(first) || !a.signedIn(other) {
			t.Error("the wrong session has ended")
		}
		for i := range maxProviderSessions - maxSessions - 1 {
			a.access.sessions[pair{cookie: fmt.Sprint(i)}.key()] = &session{person: &person{}, timer: time.NewTimer(0), ended: make(chan struct{})}
		}
		if a.admit("late") != nil || !a.signedIn(a.signIn(Admin)) {
			t.Error("the limit must stop users of the provider, and only them")
		}
	})
}

func TestASignOutReachesTheHomeFromANodeThatRejectsTheSession(t *testing.T) {
	inCluster(t, func(t *testing.T, c *testCluster, a, b *testServer) {
		afterStall := a.admit("1")
		c.frozen.Store(true)
		b.signedIn(afterStall)
		c.frozen.Store(false)
		b.ask("DELETE", "/api/v1/session", "", withSession(afterStall))
		if a.signedIn(afterStall) {
			t.Error("a session survived its sign-out, because its home had just been slow")
		}

		withoutGrant := a.admit("2")
		b.access.SetProvider(providerWith())
		b.ask("DELETE", "/api/v1/session", "", withSession(withoutGrant))
		if a.signedIn(withoutGrant) {
			t.Error("a session survived its sign-out on a node without its grant")
		}
	})
}

// A node accepts few streams from the others, and forwarded actions need them too.
func TestManyCopiesTakeFewStreams(t *testing.T) {
	inCluster(t, func(t *testing.T, c *testCluster, a, b *testServer) {
		for i := range 100 {
			b.ask("GET", "/watch", "", withSession(a.admit(fmt.Sprint(i))))
		}
		c.asked.Store(0)
		c.frozen.Store(true)
		pass(confirmTime)
		if asked := c.asked.Load(); asked != maxQuestions {
			t.Errorf("got %d questions at once, want %d", asked, maxQuestions)
		}
		pass(homeTime)
		if left := len(b.access.sessions); left > 0 {
			t.Errorf("%d copies outlive their home", left)
		}
	})
}

func TestGroupsFromAnotherClaimGiveNoRights(t *testing.T) {
	inCluster(t, func(t *testing.T, _ *testCluster, a, b *testServer) {
		member, root := a.admit("1"), a.admit("root") // both are in the group billing
		corrected := &Provider{Client: openid.New(openid.Config{Issuer: "https://localhost", GroupsClaim: "roles"}), Grants: grants}
		for _, node := range []*testServer{b, a} {
			node.access.SetProvider(corrected)
			if got := node.rights(member); got != "none" {
				t.Errorf("%s: a group from the old claim still gives %s", node.access.config.Suffix, got)
			}
			if node == b && b.rights(root) != "admin" {
				t.Errorf("a subject has only the rights %s", b.rights(root))
			}
		}
	})
}
