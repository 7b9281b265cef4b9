package forward

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/internal/transfer"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/node"
)

const restorePath = "/api/v1/actions/restore-snapshot"

// trickle is a body that pauses before every second byte.
type trickle struct {
	left  int
	pause time.Duration
}

func (r *trickle) Read(p []byte) (int, error) {
	if r.left == 0 {
		return 0, io.EOF
	}
	if r.left--; r.left%2 == 0 {
		time.Sleep(r.pause)
	}
	return copy(p, "x"), nil
}

// slowRestore answers like package api, an hour after the upload.
func slowRestore(w http.ResponseWriter, r *http.Request) {
	t, r := transfer.Begin(w, r)
	defer t.End()
	var body []byte
	err := t.ReportWhile(func() (err error) {
		body, err = io.ReadAll(r.Body)
		time.Sleep(time.Hour)
		return err
	})
	if err == nil && r.Context().Err() == nil {
		t.Header().Set("Content-Type", "text/x-restored")
		t.Write(body)
	}
}

func asksForInterim(count *int) func(*http.Request) {
	return func(r *http.Request) {
		r.Header.Set("Prefer", "processing")
		countsInterim(count)(r)
	}
}

func countsInterim(count *int) func(*http.Request) {
	return func(r *http.Request) {
		*r = *r.WithContext(httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{
			Got1xxResponse: func(int, textproto.MIMEHeader) error { *count++; return nil },
		}))
	}
}

func TestASlowRestoreIsForwarded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := cluster(t, "n1", "n2")
		nodes["n1"].snapshots = slowRestore
		var asked, unasked int
		for _, option := range []func(*http.Request){asksForInterim(&asked), countsInterim(&unasked)} {
			got := nodes["n2"].ask("POST", restorePath, &trickle{10, node.SnapshotTime - time.Second}, option)
			if got.err != nil || got.status != http.StatusOK || got.body != "xxxxxxxxxx" {
				t.Fatalf("got %+v", got)
			}
			for name, want := range map[string]string{nodeHeader: "n1", "Content-Security-Policy": "default-src 'none'", "Content-Type": "text/x-restored"} {
				if values := got.header[name]; len(values) != 1 || values[0] != want {
					t.Errorf("%s: got %q, want %q", name, values, want)
				}
			}
		}
		if asked < 180 || unasked != 0 {
			t.Errorf("interim answers: %d on request, %d without", asked, unasked)
		}
	})
}

// A local socket takes the same path as an operator's certificate.
func TestASlowRestoreOfAnOperatorSucceedsOnEachNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := cluster(t, "n1", "n2")
		nodes["n1"].snapshots = slowRestore
		for id, m := range nodes {
			client := http.Client{Transport: &http.Transport{
				DisableKeepAlives: true,
				DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
					return m.streams.dial(ctx, func(c net.Conn) net.Conn { return stream{c, link.Identity{Operator: true}} })
				},
			}}
			res, err := client.Post("http://node"+restorePath, "", &trickle{10, time.Minute})
			if err != nil {
				t.Fatalf("%s: %v", id, err)
			}
			if body, err := io.ReadAll(res.Body); err != nil || string(body) != "xxxxxxxxxx" {
				t.Errorf("%s: got %s %q, %v", id, res.Status, body, err)
			}
		}
	})
}

func TestASlowDownloadIsForwarded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := cluster(t, "n1", "n2")
		nodes["n1"].snapshots = func(w http.ResponseWriter, r *http.Request) {
			io.ReadAll(r.Body)
			out, _ := transfer.Begin(w, r)
			defer out.End()
			for range 20 {
				time.Sleep(silence / 2)
				out.Write(make([]byte, 8<<10))
			}
		}
		got := nodes["n2"].ask("POST", "/api/v1/actions/snapshot", strings.NewReader("{}"))
		if got.err != nil || len(got.body) != 20*8<<10 {
			t.Errorf("got %d bytes, status %d, %v", len(got.body), got.status, got.err)
		}
	})
}

func TestARestoreEndsIfTheLeaderIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := cluster(t, "n1", "n2")
		nodes["n1"].snapshots = func(_ http.ResponseWriter, r *http.Request) {
			io.ReadAll(r.Body)
			<-r.Context().Done()
		}
		began := time.Now()
		got := nodes["n2"].ask("POST", restorePath, strings.NewReader("x"))
		if took := time.Since(began); took != silence || got.problem(t).Code != "unknown" {
			t.Errorf("after %s: %+v", took, got)
		}
	})
}
