package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/share"
	"github.com/ticketing-io/ticketing/telemetry/stores"
)

// keyShapes are keys as real applications form them, with the word that their patterns must keep. See expand.
var keyShapes = []struct{ form, word string }{
	{"order:999999", "order"}, {"user:NNNNNN", "user"}, {"post/NNNN-NNN-NNNNN", "post"}, {"signup:NNNN.NNNNN@NNNN.com", "signup"},
	{"import:/mnt/T/DNNNN.csv", "import"}, {"cart_01UUUUUUUUUUUUUUUUUUUUUUUU", "cart"}, {"T:invoice-number", "invoice"},
	{"crm/T/contact/9999", "crm"}, {"billing:cus_UNUUNNUUNUUNUN", "billing"}, {"stock:N", "stock"}, {"rollup:2027-01-99", "rollup"},
	{"outbox-relay/leader", "outbox"},
}

// hostShapes are the hosts of a Deployment, a StatefulSet, Docker and Fargate, with their part in a program's name.
var hostShapes = []struct{ form, program string }{
	{"web-7d9f8b6c5d-KKKKK", "web-*"}, {"db-999", "db-*"}, {"9XXXXXXXXXXX", "*"}, {"ip-10-0-99-99.ec2.internal", "ip-*-*-*-*.ec*.internal"},
}

// expand replaces each placeholder in a form by a random character, tenant or directory.
func expand(form string, random *rand.Rand) string {
	alphabets := map[rune]string{
		'9': "0123456789", 'N': "ghijklmnopqrstuvwx", 'U': "0123456789ABCDEFGHJKMNPQRSTVWXYZ", 'K': "bcdfghjklmnpqrstvwxz2456789",
		'X': "0123456789abcdef", 'S': ":/|#=",
	}
	var text strings.Builder
	for _, c := range form {
		switch letters := alphabets[c]; {
		case letters != "":
			text.WriteByte(letters[random.IntN(len(letters))])
		case c == 'T':
			tenant := random.Uint64N(1 + random.Uint64N(90)) // some are much busier than others
			text.WriteString(expand("NNNNN-", rand.New(rand.NewPCG(tenant/3, 0))) + []string{"labs", "foods", "press"}[tenant%3])
		case c == 'D':
			text.WriteString([]string{"", "2026/", "archive/q4/"}[random.IntN(3)])
		default:
			text.WriteRune(c)
		}
	}
	return text.String()
}

// deployment is a generated program.
type deployment struct {
	name         string
	pods         []string
	forms, words []string // of its keys
	perSecond    int      // locks of each form
	random       *rand.Rand
	calls        []clientCall
}

// clientCall is what a client knows about one acquire.
type clientCall struct {
	program, key string
	token        uint64 // 0 after a timeout
	ended        units.Millis
	waited       time.Duration
}

func newDeployment(command string, pods int, random *rand.Rand) *deployment {
	host := hostShapes[random.IntN(len(hostShapes))]
	d := &deployment{name: host.program + " " + command, perSecond: 1, random: rand.New(rand.NewPCG(random.Uint64(), 0))}
	for range pods {
		d.pods = append(d.pods, expand(host.form+" "+command+"[99]", random))
	}
	return d
}

// grantedTokens receives the token of each answer to a session.
type grantedTokens chan uint64

func (c grantedTokens) Deliver(a service.Answer)    { c <- a.Token }
func (grantedTokens) Flush()                        {}
func (grantedTokens) Leader(string)                 {}
func (grantedTokens) End(service.EndReason, string) {}

// hold lets a random pod do some work under a lock, if it gets that in time.
func (d *deployment) hold(s *service.Service, key string, wait time.Duration, work func()) {
	answers, began := make(grantedTokens, 2), time.Now()
	session := s.Open(answers, lock.Holder{Name: d.pods[d.random.IntN(len(d.pods))], Addr: "10.0.0.7:4711"})
	defer s.Leave(session)
	s.Acquire(session, service.Acquire{Key: key, Owner: 1, Wait: wait, Lease: time.Minute})
	token := <-answers
	d.calls = append(d.calls, clientCall{d.name, key, token, units.UnixMillis(time.Now()), time.Since(began)})
	if token != 0 {
		work()
		s.Release(session, key, token)
	}
}

// workOneSecond uses each form of key. In an incident, a second pod times out behind each holder.
func (d *deployment) workOneSecond(s *service.Service, hasIncident bool) {
	for i := range d.perSecond * len(d.forms) {
		key := expand(d.forms[i%len(d.forms)], d.random)
		d.hold(s, key, time.Second, func() {
			time.Sleep(2 * time.Millisecond)
			if hasIncident {
				d.hold(s, key, 600*time.Millisecond/time.Duration(d.perSecond*len(d.forms)), nil)
			}
		})
	}
}

// application is some deployments on a cluster whose nodes record and copy as real ones do. In place of Raft, each has its own lock table.
type application struct {
	deployments []*deployment
	leader      atomic.Pointer[world]
	leaderID    atomic.Uint64 // 0 without a leader
}

func (a *application) lead(w *world, id uint64) {
	a.leader.Store(w)
	a.leaderID.Store(id)
}

func (a *application) startNode(t *testing.T, id uint64) *world {
	leads := func() bool { return a.leaderID.Load() == id }
	w := newWorldOf(t, 32<<20, id<<32, leads)
	state := func() node.State {
		st := node.State{Clustered: true, ID: fmt.Sprint(id), Role: replica.Follower}
		if leader := a.leaderID.Load(); leader != 0 {
			st.Leader.ID = fmt.Sprint(leader)
		}
		if leads() {
			st.Role, st.Serving = replica.Leader, true
		}
		return st
	}
	go w.stores.Watch(t.Context(), stores.Node{
		State: state, Members: emptyList[replica.MemberState], Connections: emptyList[server.Connection],
		Deadlocks: emptyList[service.Deadlock], Ask: a.askLeader, Logger: slog.New(slog.DiscardHandler),
	}, w.api.Memory)
	return w
}

func (a *application) askLeader(_ context.Context, _ replica.Member, _ string, query url.Values, into any) error {
	leader := a.leader.Load()
	if leader == nil {
		return errors.New("connection refused")
	}
	var after share.Cursor
	if err := json.Unmarshal([]byte(query.Get("after")), &after); err != nil {
		return err
	}
	data, err := json.Marshal(leader.api.Memory.Part(after))
	if err != nil {
		return err
	}
	return json.Unmarshal(data, into)
}

// run lets all deployments work. troubled can be nil.
func (a *application) run(seconds int, troubled *deployment) {
	for range seconds {
		var working sync.WaitGroup
		for _, d := range a.deployments {
			working.Go(func() { d.workOneSecond(a.leader.Load().service, d == troubled) })
		}
		time.Sleep(time.Second)
		working.Wait()
	}
	synctest.Wait()
}

// calls returns those calls of all deployments for which keep is true.
func (a *application) calls(keep func(clientCall) bool) (list []clientCall) {
	for _, d := range a.deployments {
		for _, c := range d.calls {
			if keep(c) {
				list = append(list, c)
			}
		}
	}
	return list
}

func emptyList[T any]() []T { return nil }
