package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover errors, events and log messages.

func TestEveryReplyHasItsError(t *testing.T) {
	// All replies to acquires and releases.
	replies := map[wire.Op]error{
		wire.OpAcquire: nil, wire.OpRelease: nil,
		wire.OpTimeout: ErrHeld, wire.OpBusy: ErrBusy, wire.OpNotCurrent: ErrNotCurrent,
	}
	for op, want := range replies {
		f := replyFaults[op]
		if (f == nil) != (want == nil) || f != nil && f.kind != want {
			t.Errorf("%q: got %v, want %v", string(op), f, want)
		}
	}
	if len(replyFaults) != 3 {
		t.Errorf("entries: got %d, want 3", len(replyFaults))
	}
}

func TestEveryProtocolReasonHasItsError(t *testing.T) {
	reasons := []wire.Reason{wire.BadOp, wire.BadRequest, wire.LineTooLong, wire.BadLease, wire.BadKey, wire.AuthFailed, wire.NotActive, wire.NoLeader, wire.Idle}
	for _, reason := range reasons {
		kind, ok := reasonKinds[reason]
		if !ok {
			t.Errorf("%s has no error", reason)
			continue
		}
		err := serverError(string(reason))
		if !errors.Is(err, kind) || !strings.Contains(err.Error(), string(reason)) {
			t.Errorf("%s: got %v", reason, err)
		}
	}
	if len(reasonKinds) != len(reasons) {
		t.Errorf("entries: got %d, want %d", len(reasonKinds), len(reasons))
	}
	if err := serverError("else\x1b[2J"); !errors.Is(err, ErrProtocol) || strings.Contains(err.Error(), "\x1b") {
		t.Errorf("unknown reason: got %q", err)
	}
}

func TestEveryExportedErrorIsDocumented(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "errors.go", nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]bool{}
	for name := range kinds {
		known[name] = true
	}
	count := 0
	for _, decl := range file.Decls {
		gen, ok := decl.(*ast.GenDecl)
		if !ok || gen.Tok != token.VAR {
			continue
		}
		for _, spec := range gen.Specs {
			value := spec.(*ast.ValueSpec)
			if !strings.HasPrefix(value.Names[0].Name, "Err") {
				continue
			}
			count++
			if len(value.Doc.Text()) < 40 {
				t.Errorf("%s needs a comment that says when it occurs", value.Names[0].Name)
			}
		}
	}
	if want := len(kinds) - 2; count != want { // minus the two errors of package context
		t.Errorf("exported errors: got %d, want %d as in kinds", count, want)
	}
}

func TestErrorTextNamesKeyNodeOperationAndDuration(t *testing.T) {
	const secret = "s3cr3t-token-of-the-test"
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		b := l.broker(func(c *Config) { c.Token = secret })
		p := n.accept()
		p.challenge(secret)
		p.send(singleReady)
		l.sleep(time.Second)
		var errs []error
		check := func(a *attempt, parts ...string) {
			l.Helper()
			a.join()
			errs = append(errs, a.err)
			wantText(l, a.err, parts...)
		}
		a := l.acquire(b, "order-42", 5*time.Second)
		r := p.acquire("order-42")
		l.sleep(time.Second)
		p.send(answer(wire.OpTimeout, r))
		check(a, "acquire", `"order-42"`, testAddr, "wait 5s", "lease 30s", "after 1s", "timeout")

		a = l.acquire(b, "order-42", 0)
		p.send(answer(wire.OpBusy, p.acquire("order-42")))
		check(a, "acquire", `"order-42"`, testAddr, "server busy")

		a = l.release(b, "order-43", 7)
		p.send(answer(wire.OpNotCurrent, p.release("order-43", 7)))
		check(a, "release", `"order-43"`, testAddr, "not current")

		a = l.acquire(b, "a\x1b[31mb", 5*time.Second)
		p.acquire("a\x1b[31mb")
		l.sleep(2 * time.Second)
		a.cancel()
		check(a, "acquire", `"a\x1b[31mb"`, testAddr, "after 2.25s", "outcome unknown", "context canceled")

		n.set(func(n *fakeNode) { n.refuse = true })
		l.sleep(20 * time.Second)
		a = l.acquire(b, "order-44", 2*time.Second)
		check(a, "acquire", `"order-44"`, "after 2s", "timeout: not connected: ", testAddr, "connection refused")

		a = l.acquire(b, "order 44", 2*time.Second)
		check(a, "acquire", `"order 44"`, "invalid key")
		for _, err := range errs {
			if strings.Contains(err.Error(), secret) || strings.Contains(err.Error(), "\x1b") {
				l.Errorf("error %q", err)
			}
			l.Log(err)
		}
	})
}

func TestEventsAndLogsNeverContainToken(t *testing.T) {
	const secret = "s3cr3t-token-of-the-test"
	inLab(t, func(l *lab) {
		var log bytes.Buffer
		var events []string
		n := l.node(testAddr)
		b := l.broker(func(c *Config) {
			c.Token = secret
			c.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
			c.Events = func(e Event) {
				l.mu.Lock()
				events = append(events, fmt.Sprintf("%s %s %s %s %v", e.Kind, e.Key, e.Node, e.Took, kindsOf(e.Err)))
				l.mu.Unlock()
			}
		})
		p := n.accept()
		l.sleep(time.Second)
		p.challenge(secret)
		p.send(singleReady)
		synctest.Wait()
		a := l.acquire(b, "k", 5*time.Second)
		r := p.acquire("k")
		l.sleep(time.Second)
		p.send(grant(r, 7))
		ticket := a.wantTicket()
		synctest.Wait()
		go ticket.Close()
		p.send(answer(wire.OpRelease, p.release("k", 7)))
		synctest.Wait()
		b.Close()
		l.mu.Lock()
		defer l.mu.Unlock()
		got := strings.Join(events, "\n")
		want := strings.Join([]string{
			"dial  node-1:5225 1s []",
			"leader  node-1:5225 0s []",
			"acquire k node-1:5225 1s []",
			"release k node-1:5225 0s []",
		}, "\n")
		if !strings.HasPrefix(got, want) || strings.Count(got, "session closed") != 1 {
			l.Fatalf("events:\n%s\nwant:\n%s\nand one session closed", got, want)
		}
		text := log.String()
		if strings.Contains(text, secret) || strings.Contains(got, secret) {
			l.Fatal("an event or log message contains the token")
		}
		for _, part := range []string{"session opened", "node is serving", "session closed", "node=" + testAddr} {
			if !strings.Contains(text, part) {
				l.Errorf("the log does not contain %q:\n%s", part, text)
			}
		}
	})
}

func TestSlowEventFunctionDoesNotBlockSessions(t *testing.T) {
	inLab(t, func(l *lab) {
		hang := make(chan struct{})
		n := l.node(testAddr)
		b := l.broker(func(c *Config) {
			c.Events = func(e Event) {
				if e.Kind != EventAcquire {
					<-hang
				}
			}
		})
		l.cleanup(func() { close(hang) })
		p := n.session(singleReady)
		a := l.acquire(b, "k", 5*time.Second)
		p.send(grant(p.acquire("k"), 7))
		a.wantTicket().Detach()
		for range 2 * maxNotes {
			p.c.Close()
			synctest.Wait()
			p = n.session(singleReady)
		}
		late := l.acquire(b, "late", 5*time.Second)
		late.cancel()
		late.join()
	})
}

func TestErrorMentionsFailedAuthenticationOnce(t *testing.T) {
	inLab(t, func(l *lab) {
		l.node(testAddr).auto = rejectToken
		err := l.broker().WaitReady(context.Background())
		if n := strings.Count(fmt.Sprint(err), ErrAuthFailed.Error()); n != 1 {
			l.Errorf("%q contains it %d times, want once", fmt.Sprint(err), n)
		}
	})
}

func TestDialErrorsDoNotContainToken(t *testing.T) {
	const secret = "s3cr3t-token-of-the-test"
	path := t.TempDir() + "/token"
	os.WriteFile(path, []byte(secret), 0o600)
	inLab(t, func(l *lab) {
		l.node(testAddr).auto = rejectToken
		b := l.broker(func(c *Config) { c.TokenFile = path })
		err := b.WaitReady(context.Background())
		wantKinds(l, err, "authentication refused")
		wantText(l, err, testAddr, "auth_failed")
		if strings.Contains(err.Error(), secret) {
			l.Fatalf("error %q", err)
		}
	})
}
