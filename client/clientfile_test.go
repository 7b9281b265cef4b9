package client

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/clientlib/follow"
)

// These tests cover client.json without TLS. clientFileInEveryLibrary in internal/test/librarytest has a real cluster with TLS.

func writeClientFile(t testing.TB, path, token string, addrs ...string) {
	t.Helper()
	if err := os.WriteFile(path, clientfile.File{Addresses: addrs, Token: token}.Encode(), 0o600); err != nil {
		t.Fatal(err)
	}
}

// withClientFile returns the path of a new file for testAddr, and the option that uses it.
func withClientFile(t testing.TB, token string) (path string, change func(*Config)) {
	path = filepath.Join(t.TempDir(), clientfile.Name)
	writeClientFile(t, path, token, testAddr)
	return path, func(c *Config) { c.Addrs, c.ClientFile = nil, path }
}

func waitBriefly(b *Broker) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	return b.WaitReady(ctx)
}

func TestClientFileVariableCountsOnlyWithoutAddresses(t *testing.T) {
	path, _ := withClientFile(t, "s3cret")
	t.Setenv(clientfile.Env, path)
	cfg, err := Config{}.withDefaults()
	if err != nil || cfg.Addrs[0] != testAddr || cfg.current().Token != "s3cret" {
		t.Errorf("without addresses: %v, %v", cfg.Addrs, err)
	}
	cfg, err = Config{Addrs: []string{"other:1"}}.withDefaults()
	if err != nil || cfg.current().Token != "" {
		t.Errorf("other addresses got the file's token: %v", err)
	}

	for _, mixed := range []Config{
		{ClientFile: path, Addrs: []string{testAddr}}, {Token: "t"}, {TokenFile: path},
		{TLS: TLS{Mode: TLSInsecureSkipVerify}}, {TLS: TLS{ServerName: "other"}},
	} {
		_, err := mixed.withDefaults()
		wantText(t, err, "cannot be combined")
	}
}

func TestUnusableClientFileFailsAtOnce(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), clientfile.Name)
	_, err := New(Config{ClientFile: path})
	if !errors.Is(err, os.ErrNotExist) {
		t.Errorf("missing file: %v", err)
	}
	for fields, want := range map[string]string{
		`"urls":["https://a:1"]`:                                        `no "addresses"`,
		`"addresses":["a:1","a:s3cret"]`:                                `entry 2 of "addresses"`,
		`"addresses":["a:1"],"ca":"s3cret"`:                             "no PEM certificate",
		`"addresses":["a:1"],"tls":true,"cert":"s3cret","key":"s3cret"`: "load client certificate",
		`"addresses":["a:1"` + strings.Repeat(`,"a:1"`, 70_000) + `]`:   "too many addresses",
	} {
		if err := os.WriteFile(path, []byte(`{"format":1,`+fields+`}`), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := New(Config{ClientFile: path})
		wantText(t, err, path, want)
		if !errors.Is(err, ErrConfig) || strings.Contains(fmt.Sprint(err), "s3cret") {
			t.Errorf("%s: %v", fields, err)
		}
	}
}

func TestReplacedClientFileRotatesTheToken(t *testing.T) {
	inLab(t, func(l *lab) {
		path, change := withClientFile(t, "old")
		n := l.node(testAddr)
		l.broker(change)
		old := n.sessionWithToken("old", singleReady)

		writeClientFile(t, path, "new", testAddr)
		l.sleep(refreshInterval)
		fresh := n.sessionWithToken("new", singleReady)
		old.wantClosed(true)

		if err := os.Truncate(path, 10); err != nil {
			t.Fatal(err)
		}
		fresh.c.Close()
		n.sessionWithToken("new", singleReady)
	})
}

// answerCheck answers the check of n as a node of id, and makes sure that the client sends nothing but the hello.
func (n *fakeNode) answerCheck(token string, id follow.Identity, leader string) {
	n.l.Helper()
	p := n.sessionWithToken(token, leaderIs(leader))
	p.state = stateOf(id, leader == n.addr)
	r, ok := p.read()
	if ok || len(p.names) > 0 {
		n.l.Fatalf("the check has sent %+v and the names %q", r, p.names)
	}
	synctest.Wait()
}

func TestHolderRenewsAtANewAddressOfItsCluster(t *testing.T) {
	inLab(t, func(l *lab) {
		var log warnings
		path, change := withClientFile(t, "")
		first, second := l.node(testAddr), l.node("new:1")
		b := l.broker(change, log.attach)
		p := first.join(production, testAddr)
		ticket := l.holdFrom(b, p)

		second.set(func(n *fakeNode) { n.refuse = true })
		writeClientFile(t, path, "", testAddr, "new:1")
		l.sleep(checkInterval / 2)
		if second.dialCount() != 1 || log.text.Len() > 0 {
			t.Errorf("a node that doesn't run yet: %d dials, log %q", second.dialCount(), &log.text)
		}

		second.set(func(n *fakeNode) { n.refuse = false })
		first.set(func(n *fakeNode) { n.refuse = true })
		p.c.Close()
		lostAt := time.Now()
		second.answerCheck("", production, "new:1")
		wantBetween(t, "the check", time.Since(lostAt), 0, fileInterval)
		q := second.join(production, "new:1")
		renewal := l.renewHeld(ticket)
		r := q.renewal("held", 7)
		q.send(wire.Reply{Op: wire.OpRenew, Owner: r.Owner, Token: r.Token, Text: r.Key, Ext: &wire.Fields{}})
		if err := renewal.join().err; err != nil {
			t.Error(err)
		}
	})
}

func TestFileOfAnotherClusterChangesNothing(t *testing.T) {
	for name, id := range map[string]follow.Identity{"another origin": stranger, "a restored copy": restored, "no identity": {}} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				var log warnings
				path, change := withClientFile(t, "")
				own, other := l.node(testAddr), l.node("other:1")
				b := l.broker(change, log.attach)
				p := own.join(production, testAddr)

				writeClientFile(t, path, "theirs", "other:1")
				other.answerCheck("theirs", id, "other:1")
				own.set(func(n *fakeNode) { n.refuse = true })
				p.c.Close()
				l.sleep(2 * follow.Delay)
				own.set(func(n *fakeNode) { n.refuse = false })
				l.holdFrom(b, own.join(production, testAddr)) // with the earlier token
				log.wantOnce(l, "ignoring addresses in the client file")
				if other.dialCount() != 1 {
					t.Errorf("the other cluster got %d connections", other.dialCount())
				}
			})
		})
	}
}

func TestMovedClusterGetsTheNewTokenAndItsOldAddressIsForgotten(t *testing.T) {
	inLab(t, func(l *lab) {
		path, change := withClientFile(t, "")
		old, moved := l.node(testAddr), l.node("new:1")
		b := l.broker(change)
		p := old.join(production, testAddr)

		writeClientFile(t, path, "new", "new:1")
		moved.answerCheck("new", production, testAddr)
		q := moved.sessionWithToken("new", leaderIs("new:1"))
		q.state = stateOf(production, true)
		q.settle()
		p.c.Close()
		l.sleep(refreshInterval)
		b.mu.Lock()
		defer b.unlock()
		if len(b.nodes) != 1 || !b.ready() || old.dialCount() != 1 {
			t.Errorf("%d nodes, ready: %v, %d dials of the old address", len(b.nodes), b.ready(), old.dialCount())
		}
	})
}

// The check refuses a server in memory under a new name. Its client must still get the new token.
func TestUnchangedCAGivesTheNewTokenToTheOldAddresses(t *testing.T) {
	t.Parallel()
	first := &clientfile.File{Addresses: []string{"old:1"}, CA: "ours", Token: "old"}
	renamed := &clientfile.File{Addresses: []string{"new:1"}, CA: "ours", Token: "new"}
	foreign := &clientfile.File{Addresses: []string{"other:1"}, CA: "theirs", Token: "theirs"}
	f := &clientFile{newest: first, inUse: first, listed: first.Addresses}

	for _, version := range []*clientfile.File{renamed, foreign, renamed} {
		f.offer(version)
		_, unchecked := f.unchecked()
		isPending := !f.uses(version) && slices.Equal(unchecked, version.Addresses)
		if f.inUse.Token != "new" || !slices.Equal(f.addresses(), first.Addresses) || !isPending {
			t.Errorf("after %v: token %q, addresses %v, pending: %v", version.Addresses, f.inUse.Token, f.addresses(), isPending)
		}
	}

	f.admit(renamed, "new:1")
	if !f.uses(renamed) || !slices.Equal(f.addresses(), renamed.Addresses) {
		t.Errorf("after the check: addresses %v", f.addresses())
	}
}

func TestLeaderOutsideAPlainClientFileGetsNoTokenUntilItIsListed(t *testing.T) {
	inLab(t, func(l *lab) {
		path, change := withClientFile(t, "s3cret")
		n, leader := l.node(testAddr), l.node("new:1")
		b := l.broker(change)
		n.sessionWithToken("s3cret", leaderIs("new:1"))
		wantText(t, waitBriefly(b), "new:1: not in the client file")
		if leader.dialCount() != 0 {
			t.Error("the leader was dialed")
		}

		writeClientFile(t, path, "s3cret", testAddr, "new:1")
		leader.set(func(n *fakeNode) { n.auto = grantEverything(leaderIs("new:1")) })
		l.sleep(backoffLongest)
		if err := waitBriefly(b); err != nil {
			t.Error(err)
		}
	})
}

func TestOnlyTheFilesOwnCAVouchesForOtherNodes(t *testing.T) {
	t.Parallel()
	for i, c := range []struct {
		file clientfile.File
		want bool
	}{
		{clientfile.File{}, true},
		{clientfile.File{Token: "t", CA: "ca"}, true},
		{clientfile.File{Token: "t", TLS: true}, false},
		{clientfile.File{Key: "k", TLS: true}, false},
	} {
		if got := mayReach(c.file, "new:1"); got != c.want {
			t.Errorf("case %d: got %v", i, got)
		}
	}
}
