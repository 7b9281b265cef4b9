package api

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/deploy"
)

// realGenerator adapts deploy.Generator to the interface, as the server does.
type realGenerator struct{ deploy.Generator }

func (g realGenerator) Preview(spec []byte) any { return g.Generator.Preview(spec) }

func (g realGenerator) WithOptions(bool, string) Generator { return g }

const goodSpec = `{"name":"shop","client_tls":{},"node":[{"id":"a","hosts":["a.example"]}],"client":[{"name":"web"}],"admin":[{"name":"alice","role":"admin"}]}`

// ask sends a deploy request, after applying the change.
func (w *world) ask(path, body string, change func(r *http.Request)) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodPost, "http://localhost:5280"+prefix+"/deploy/"+path, strings.NewReader(body))
	r.RemoteAddr = "127.0.0.1:4711"
	if change != nil {
		change(r)
	}
	r = r.WithContext(access.WithUser(r.Context(), access.User{Name: "alice", Role: access.Admin, Address: "127.0.0.1", Via: access.ViaBearer}))
	answer := httptest.NewRecorder()
	w.mux.ServeHTTP(answer, r)
	return answer
}

func newDeployWorld(t *testing.T) *world {
	w := newWorld(t)
	w.api.Generator = realGenerator{deploy.Generator{Version: "test"}}
	return w
}

// The audit log records the reason and the result, but no secrets.
func TestBundleIsRenderedAndAudited(t *testing.T) {
	w := newDeployWorld(t)
	answer := w.ask("bundle", `{"spec":`+goodSpec+`,"reason":"a shop"}`, nil)
	if answer.Code != http.StatusOK || answer.Header().Get("Cache-Control") != "no-store" || answer.Header().Get("Content-Disposition") != `attachment; filename="shop.tar.gz"` {
		t.Fatalf("got %d %v %s", answer.Code, answer.Header(), answer.Body)
	}
	packed, err := gzip.NewReader(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	files, token := 0, ""
	for in := tar.NewReader(packed); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		files++
		if h.Name == "shop/clients/web/token" {
			data, _ := io.ReadAll(in)
			token = strings.TrimSpace(string(data))
		}
	}
	lines := w.auditLines()
	if files < 20 || !strings.HasPrefix(token, "tkc_") || len(lines) != 2 {
		t.Fatalf("got %d files, token %q, %d audit lines", files, token, len(lines))
	}
	for i, outcome := range []string{audit.Requested, audit.Done} {
		if l := lines[i]; l.Action != "generate" || l.Outcome != outcome || l.Reason != "a shop" || l.Target["id"] != "shop" || l.User != "alice" {
			t.Errorf("audit line: got %+v", l)
		}
	}
	text, _ := json.Marshal(lines)
	if bytes.Contains(text, []byte(token)) {
		t.Error("the audit log contains a client token")
	}
}

// optionsGenerator remembers the options of the last request.
type optionsGenerator struct {
	realGenerator
	init       bool
	webhookURL string
}

func (g *optionsGenerator) WithOptions(init bool, webhookURL string) Generator {
	g.init, g.webhookURL = init, webhookURL
	return g
}

func TestWebhookURLReachesTheGeneratorButNotTheAuditLog(t *testing.T) {
	const url = "https://hooks.example.com/hunter2"
	w := newWorld(t)
	for _, path := range []string{"check", "bundle"} {
		generator := &optionsGenerator{}
		w.api.Generator = generator
		answer := w.ask(path, `{"spec":`+goodSpec+`,"reason":"a shop","init":true,"webhook_url":"`+url+`"}`, nil)
		if answer.Code != http.StatusOK || !generator.init || generator.webhookURL != url {
			t.Errorf("%s: got status %d and the options %+v", path, answer.Code, generator)
		}
	}
	lines := w.auditLines()
	text, _ := json.Marshal(lines)
	if len(lines) != 2 || bytes.Contains(text, []byte("hunter2")) {
		t.Errorf("got the audit log %s", text)
	}
}

func (w *world) auditLines() []audit.Line {
	w.t.Helper()
	var answer struct{ Lines []audit.Line }
	w.get("/audit", &answer)
	slices.SortFunc(answer.Lines, func(a, b audit.Line) int { return cmp.Compare(a.Seq, b.Seq) })
	return answer.Lines
}

// Bundles contain secrets. They are only sent over TLS or to this machine, and never through a
// proxy without TLS. The preview has no secrets, so it always works.
func TestBundlesNeedAPrivateConnection(t *testing.T) {
	w := newDeployWorld(t)
	body := `{"spec":` + goodSpec + `,"reason":"a shop"}`
	for name, test := range map[string]struct {
		change func(r *http.Request)
		sent   bool
	}{
		"this machine":                  {nil, true},
		"this machine, IPv6":            {func(r *http.Request) { r.Host, r.RemoteAddr = "[::1]:5280", "[::1]:4711" }, true},
		"this machine, no port":         {func(r *http.Request) { r.Host = "localhost" }, true},
		"TLS from elsewhere":            {func(r *http.Request) { r.TLS, r.RemoteAddr, r.Host = &tls.ConnectionState{}, "10.0.0.7:1", "a.example" }, true},
		"plain from elsewhere":          {func(r *http.Request) { r.RemoteAddr = "10.0.0.7:1" }, false},
		"another name":                  {func(r *http.Request) { r.Host = "a.example:5280" }, false},
		"a proxy on this machine":       {func(r *http.Request) { r.Header.Set("X-Forwarded-For", "10.0.0.7") }, false},
		"a proxy that says it was TLS":  {func(r *http.Request) { r.Header.Set("X-Forwarded-Proto", "https") }, false},
		"a proxy by the newer standard": {func(r *http.Request) { r.Header.Set("Forwarded", "for=10.0.0.7") }, false},
		"passed on by another node":     {func(r *http.Request) { r.RemoteAddr = "" }, false},
	} {
		answer := w.ask("bundle", body, test.change)
		if sent := answer.Code == http.StatusOK; sent != test.sent || !sent && (answer.Code != http.StatusForbidden || !strings.Contains(answer.Body.String(), "not private")) {
			t.Errorf("%s: got %d %.100s", name, answer.Code, answer.Body)
		}
		if answer := w.ask("check", body, test.change); answer.Code != http.StatusOK {
			t.Errorf("%s: preview: got status %d", name, answer.Code)
		}
	}
}

func TestInvalidBundleRequests(t *testing.T) {
	w := newDeployWorld(t)
	for body, want := range map[string]string{
		``:           "must be a JSON object",
		`[]`:         "must be a JSON object",
		`{spec: {}}`: "at byte 2: invalid character 's'",
		"\ufeff" + `{"spec":{"what":1},"reason":"x"}`: "unknown field",
		`{}`:                                     "field spec",
		`{"spec":` + goodSpec + `}`:              "reason",
		`{"spec":` + goodSpec + `,"reason":" "}`: "reason",
		`{"spec":` + goodSpec + `,"reason":"a\nb"}`:   "reason",
		`{"spec":{"name":"Shop!"},"reason":"x"}`:      "invalid name",
		`{"spec":{"what":1},"reason":"x"}`:            "unknown field",
		`{"spec":[],"reason":"x"}`:                    "spec.name is invalid",
		`{"spec":{"name":3},"reason":"x"}`:            "spec.name is invalid",
		`{"x":"` + strings.Repeat("x", maxSpec) + `"`: "too large",
	} {
		answer := w.ask("bundle", body, nil)
		if answer.Code == http.StatusOK || !strings.Contains(answer.Body.String(), want) {
			t.Errorf("%.60q got %d %.200s, want %q", body, answer.Code, answer.Body, want)
		}
	}
	var p deploy.Preview
	if err := json.Unmarshal(w.ask("check", `{"spec":{"name":"Shop!"}}`, nil).Body.Bytes(), &p); err != nil || len(p.Faults) < 3 || p.Faults[0].Field != "name" {
		t.Errorf("preview of an invalid spec: got %v %+v", err, p)
	}
}

func TestBundleNeedsTheAuditLog(t *testing.T) {
	w := newDeployWorld(t)
	w.api.Audit = nil
	if answer := w.ask("bundle", `{"spec":`+goodSpec+`,"reason":"a shop"}`, nil); answer.Code != http.StatusInternalServerError || !strings.Contains(answer.Body.String(), "audit") {
		t.Errorf("got %d %s", answer.Code, answer.Body)
	}
}

func TestBundleWithoutGenerator(t *testing.T) {
	w := newWorld(t)
	if answer := w.ask("check", `{"spec":{}}`, nil); answer.Code != http.StatusNotFound {
		t.Errorf("got %d %s", answer.Code, answer.Body)
	}
}
