package support

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
)

// A file that hangs, fails or is too large doesn't prevent the others. The archive has what was written.
func TestCollectNeverWaitsForever(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		forever := make(chan struct{})
		defer close(forever)
		line := bytes.Repeat([]byte("."), 1<<20)
		large := func(_ context.Context, to io.Writer) error {
			io.WriteString(to, "start")
			for range 2 * maxFile / len(line) {
				to.Write(line)
			}
			_, err := io.WriteString(to, "end")
			return err
		}
		start := time.Now()
		files := Collect(t.Context(), []File{
			{Name: "good", Write: func(_ context.Context, to io.Writer) error { _, err := io.WriteString(to, "all"); return err }},
			{Name: "hangs", Write: func(_ context.Context, to io.Writer) error { io.WriteString(to, "part"); <-forever; return nil }},
			{Name: "fails", Write: func(context.Context, io.Writer) error { return errors.New("disk failed") }},
			{Name: "large", Write: large},
			{Name: "log", Write: large, KeepEnd: true},
		})
		if took := time.Since(start); took != timeout {
			t.Errorf("took %v, want %v", took, timeout)
		}
		for i, want := range []struct {
			data, err string
			size      int
		}{
			{"all", "", 3}, {"part", "not complete within 60s", 4}, {"", "disk failed", 0},
			{"start", "too large: only 4 MiB are included", maxFile}, {"end", "too large: only 4 MiB are included", maxFile},
		} {
			got, reason := files[i], ""
			if got.Err != nil {
				reason = got.Err.Error()
			}
			if !bytes.Contains(got.Data, []byte(want.data)) || reason != want.err || len(got.Data) != want.size {
				t.Errorf("%s: got %d bytes, error %q, want %d with %q, error %q", got.Name, len(got.Data), reason, want.size, want.data, want.err)
			}
		}
	})
}

// README.txt lists what the archive contains and what is missing.
func TestReadmeListsAllFiles(t *testing.T) {
	a := Archive{Name: "dir", Intro: "intro\n", Files: []Collected{
		{File{Name: "a.txt", About: "the first"}, []byte("1"), nil},
		{File{Name: "b.txt", About: "the second"}, nil, errors.New("server\nis down")},
		{File{Name: "c.txt", About: "the third"}, []byte("3"), errors.New("server\nis down")},
	}}
	var out bytes.Buffer
	if err := a.Write(&out); err != nil {
		t.Fatal(err)
	}
	zipped, err := gzip.NewReader(&out)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	readme := ""
	for files := tar.NewReader(zipped); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, h.Name)
		if text, err := io.ReadAll(files); err == nil && readme == "" {
			readme = string(text)
		}
	}
	if got := strings.Join(names, " "); got != "dir/README.txt dir/a.txt dir/c.txt" {
		t.Errorf("got files %s", got)
	}
	const want = "intro\n\nFILES\n\n  a.txt  the first\n  c.txt  the third\n\nMISSING OR INCOMPLETE\n\n  b.txt, c.txt: server; is down\n"
	if readme != want {
		t.Errorf("got %q, want %q", readme, want)
	}
}

func TestFilter(t *testing.T) {
	f := Filter{Secrets: [][]byte{[]byte("client-token"), []byte("a")}}
	for _, test := range []struct{ text, want string }{
		{"a client-token", "a (removed)"}, // a token of one letter is not searched for
		{"http://127.0.0.1:5280/signin?code=ABC", "http://127.0.0.1:5280/signin?code=(removed)"},
		{`{"source": "a\"b.py:7", "held": true}`, `{"source": "(removed)", "held": true}`},
		{`"tka_x-Y_z"`, `"tka_(removed)"`},
		{"authorization=Basic%20dXNlcjpwYXNz,b", "authorization=Basic%20(removed),b"},
		{"https://user:pass@collector:4318/v1 x@y", "https://(removed)@collector:4318/v1 x@y"},
		{"OTEL_EXPORTER_OTLP_HEADERS=x-key=1 2\nnext", "OTEL_EXPORTER_OTLP_HEADERS=(removed)\nnext"},
		{"Ignoring invalid environment assignment 'export X=1'\nnext", "Ignoring invalid environment assignment '(removed)\nnext"},
		{"x -----BEGIN EC PRIVATE KEY-----\nx MHc\nx -----END EC PRIVATE KEY----- y", "x -----BEGIN EC PRIVATE KEY-----(removed) y"},
		{"key=order-42", "key=order-42"},
	} {
		if got := string(f.Apply([]byte(test.text))); got != test.want {
			t.Errorf("%q: got %q, want %q", test.text, got, test.want)
		}
	}
	f.HashKeys = true
	const hash = "3bf8b157c4238eef" // as in traces with trace.hash_keys
	for _, text := range []string{`"key": "order-42",`, `"pattern": "order-42"`, `{"ticketing.key":"order-42"}`, `key=order-42 x`, `ticketing.key="order-42" x`, `"key": "order\u002d42"`} {
		if got := string(f.Apply([]byte(text))); strings.Contains(got, "42\"") || !strings.Contains(got, hash) {
			t.Errorf("%q: got %q, want the hash %s", text, got, hash)
		}
	}
	for text, want := range map[string]string{
		`x{key="order-42",line="order-42",machine="order-42"} 1`: `x{key="HASH",line="HASH",machine="HASH"} 1`,
		`{"machine": "order-42", "line": "order-42"}`:            `{"machine": "HASH", "line": "HASH"}`,
		`{"label": "order-42", "note": "order-42"}`:              `{"label": "HASH", "note": "HASH"}`,
		`{"line": 42} deadline=42`:                               `{"line": 42} deadline=42`,
	} {
		got := string(f.Apply([]byte(text)))
		if got != strings.ReplaceAll(want, "HASH", hash) {
			t.Errorf("%q: got %q", text, got)
		}
	}
}

func TestFilterRemovesTheClientSecretOfTheProvider(t *testing.T) {
	var c config.Config
	c.Admin.OIDC.ClientSecretFile = filepath.Join(t.TempDir(), "oidc-secret")
	if err := os.WriteFile(c.Admin.OIDC.ClientSecretFile, []byte("of-the-console\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	f := NewFilter(&c)
	if got := string(f.Apply([]byte("a of-the-console b"))); got != "a (removed) b" {
		t.Errorf("got %q", got)
	}
}

func TestFilterRemovesThePasswordOfAMailServer(t *testing.T) {
	file := filepath.Join(t.TempDir(), "webhook-mail")
	err := os.WriteFile(file, []byte("smtps://me:pass%2Fword@mail.example\n"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	f := NewFilter(&config.Config{Receivers: []config.Receiver{{Format: config.FormatEmail, URLFile: file}}})
	got := string(f.Apply([]byte("a pass/word b")))
	if got != "a (removed) b" {
		t.Errorf("got %q", got)
	}
}

// A server can send the files about its machine, without its client tokens.
func TestHandler(t *testing.T) {
	const secret = "a-client-token"
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, secret), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	c := &config.Config{DataDir: dir, ClientTokens: []config.Token{config.NewToken("web", []byte(secret))}}
	h := Handler(func() *config.Config { return c })
	get := func(name string) (int, string) {
		r := httptest.NewRecorder()
		h.ServeHTTP(r, httptest.NewRequest(http.MethodGet, Path+name, nil))
		return r.Code, r.Body.String()
	}
	if status, text := get("data.txt"); status != http.StatusOK || !strings.Contains(text, filepath.Join(dir, removed)) {
		t.Errorf("data.txt: got status %d, %s", status, text)
	}
	c.DataDir = filepath.Join(dir, "missing")
	if _, text := get("data.txt"); !strings.Contains(text, "no such file") {
		t.Errorf("missing directory: got %s", text)
	}
	if status, _ := get("other.txt"); status != http.StatusNotFound {
		t.Errorf("other.txt: got status %d", status)
	}
}

// The admin API can drop a response after 20 seconds, and the reason for the missing file would be lost with it.
func TestHandlerReportsAHangingFileInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int32
		handler := Handler(func() *config.Config {
			isCollecting := calls.Add(1) == 1
			if isCollecting {
				<-t.Context().Done()
			}
			return &config.Config{}
		})
		start, got := time.Now(), httptest.NewRecorder()
		handler.ServeHTTP(got, httptest.NewRequest(http.MethodGet, Path+"data.txt", nil))
		if took := time.Since(start); took >= 20*time.Second {
			t.Errorf("took %v", took)
		}
		if !strings.Contains(got.Body.String(), "not complete within 15s") {
			t.Errorf("got %s", got.Body)
		}
	})
}
