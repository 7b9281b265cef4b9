package api

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin"
	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/forward"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

// person is a user with a credential.
type person struct {
	role    access.Role
	manages []string
	token   string
}

func (p person) String() string { return fmt.Sprintf("%v of %q", p.role, p.manages) }

// mayManage reports whether the person's manages count.
func (p person) mayManage() bool { return p.role >= access.Viewer && len(p.manages) > 0 }

func (p person) has(namespace string) bool {
	return p.mayManage() && slices.Contains(p.manages, namespace)
}

// everybody returns each role with each of the sets of namespaces, and a user who is not signed in.
func everybody(t *testing.T, sets [][]string) (people []person, credentials []access.Credential) {
	people = []person{{}}
	for role := access.Metrics; role <= access.Admin; role++ {
		for _, prefixes := range sets {
			token, c, err := access.NewCredential(fmt.Sprint("user-", len(people)), role, time.Time{})
			if err != nil {
				t.Fatal(err)
			}
			c.Manages = managing(t, prefixes...)
			people, credentials = append(people, person{role, prefixes, token}), append(credentials, c)
		}
	}
	return people, credentials
}

func managing(t testing.TB, prefixes ...string) access.Manages {
	m, err := access.NewManages(prefixes...)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func (w *world) setNamespaces(prefixes ...string) {
	w.api.Namespaces = func() (list []apitypes.Namespace) {
		for _, prefix := range prefixes {
			list = append(list, apitypes.Namespace{Prefix: prefix})
		}
		return list
	}
}

// front is the real admin server of a node, with its authentication and forwarding.
type front struct {
	t       *testing.T
	id, url string
	streams string // the address of the leader's streams
	client  *http.Client
}

// State says that n1 leads.
func (f *front) State() node.State {
	st := node.State{Clustered: true, ID: f.id, Role: replica.Follower, Leader: replica.Member{ID: "n1"}}
	if f.id == "n1" {
		st.Role = replica.Leader
	}
	return st
}

func (f *front) DialAdmin(ctx context.Context, _ replica.Member) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", f.streams)
}

// followerStreams accepts connections as if they had the certificate of n2.
type followerStreams struct{ net.Listener }

type followerStream struct{ net.Conn }

func (followerStream) Peer() link.Identity { return link.Identity{ID: "n2"} }

func (l followerStreams) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return followerStream{c}, err
}

func listenLocally(t *testing.T) net.Listener {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return ln
}

// fronts starts the admin servers of the leader n1 and the follower n2. Both have the API of the world.
func (w *world) fronts(t *testing.T, credentials []access.Credential) (list []*front) {
	streams := listenLocally(t)
	ok := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	for _, id := range []string{"n1", "n2"} {
		ln := listenLocally(t)
		f := &front{t: t, id: id, url: "http://" + ln.Addr().String(), streams: streams.Addr().String()}
		f.client = &http.Client{
			Transport: &http.Transport{}, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}
		forwarder := forward.New(forward.Config{
			Node: f,
			User: func(r *http.Request) forward.User {
				u := access.Of(r.Context())
				return forward.User{Name: u.Name, Role: u.Role.String(), Manages: u.Manages, Address: u.Address}
			},
			WithUser: func(ctx context.Context, u forward.User) context.Context {
				role, _ := access.ParseRole(u.Role)
				return access.WithUser(ctx, access.User{Name: u.Name, Role: role, Manages: u.Manages, Via: access.ViaNode, Node: u.Node})
			},
		})
		users := access.New(access.Config{Credentials: credentials, Suffix: id})
		server := admin.New(admin.Config{
			Metrics: ok, Support: ok, Manual: ok, Ready: w.api.Ready, Access: users, API: forwarder.Handler(w.mux),
		})
		go server.Serve(ln)
		if id == "n1" {
			go forwarder.Serve(followerStreams{streams}, w.mux)
		}
		t.Cleanup(func() {
			f.client.CloseIdleConnections()
			forwarder.Close()
			server.Shutdown(context.Background())
			users.Close()
		})
		list = append(list, f)
	}
	return list
}

// ask sends a request such as "GET /path". It also claims more rights in the headers of forwarded requests.
func (f *front) ask(who person, request, body string) (status int, text string) {
	f.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequest(method, f.url+path, strings.NewReader(body))
	if err != nil {
		f.t.Fatal(err)
	}
	if who.token != "" {
		r.Header.Set("Authorization", "Bearer "+who.token)
	}
	r.Header.Set("Ticketing-Role", "admin")
	r.Header.Set("Ticketing-Manages", "c2hvcC8g") // shop/
	got, err := f.client.Do(r)
	if err != nil {
		f.t.Fatal(err)
	}
	defer got.Body.Close()
	data, err := io.ReadAll(got.Body)
	if err != nil {
		f.t.Fatal(err)
	}
	return got.StatusCode, string(data)
}
