package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/internal/base/jsonbody"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// maxSpec is the limit for the body of a deploy request in bytes.
const maxSpec = 60 << 10

// Generator renders bundles.
type Generator interface {
	// Preview returns what a spec would be rendered to, for encoding as JSON. It contains no
	// secrets.
	Preview(spec []byte) any
	// Archive renders a bundle and returns it with the name of its cluster. It stores nothing.
	Archive(spec []byte) (name string, archive []byte, err error)
	// WithOptions returns a generator for the fields init and webhook_url of a request.
	WithOptions(init bool, webhookURL string) Generator
}

// Deploy handles the requests of the page that generates bundles.
type Deploy struct {
	Generator Generator
	// Record calls make, and writes an audit entry before and after it.
	Record func(r *http.Request, cluster, reason string, make func() error) error
}

// Handler returns a handler for all requests of the page. It checks no permissions.
func (d *Deploy) Handler() http.Handler {
	mux := http.NewServeMux()
	for path, h := range map[string]handler{"check": d.check, "bundle": d.bundle} {
		mux.HandleFunc("POST "+prefix+"/deploy/"+path, func(w http.ResponseWriter, r *http.Request) {
			if err := h(w, r); err != nil {
				answer.Refuse(w, problemOf(err))
			}
		})
	}
	return mux
}

// specRequest is the body of a deploy request.
type specRequest struct {
	Spec   json.RawMessage `json:"spec"`
	Reason string          `json:"reason"`
	// Init lets the rules of "generate init" decide what Spec leaves open.
	Init bool `json:"init"`
	// WebhookURL is a secret, so it is not part of Spec.
	WebhookURL string `json:"webhook_url"`
}

func readSpec(w http.ResponseWriter, r *http.Request) (body specRequest, err error) {
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxSpec))
	if _, big := errors.AsType[*http.MaxBytesError](err); big {
		return body, &answer.Problem{
			Status: http.StatusRequestEntityTooLarge, Code: answer.TooLarge,
			Message: fmt.Sprintf("request body is too large: the limit is %d bytes", maxSpec),
			Hint: "Enter only your company's CA certificates, and none of the system's public CAs. " +
				"For a large cluster, write a cluster.toml and use \"ticketing generate render\".",
		}
	}
	if err != nil {
		return body, badRequest("cannot read the request body")
	}
	data = jsonbody.Decode(data)
	if err := safedecode.Settings.JSON(data, &body); err != nil || body.Spec == nil {
		return body, badBody(data, err, "request body must be a JSON object with the field spec")
	}
	return body, nil
}

// check answers with a preview of the bundle.
func (d *Deploy) check(w http.ResponseWriter, r *http.Request) error {
	body, err := readSpec(w, r)
	if err != nil {
		return err
	}
	generator := d.Generator.WithOptions(body.Init, body.WebhookURL)
	w.Header().Set("Cache-Control", "no-store")
	answer.JSON(w, generator.Preview(body.Spec))
	return nil
}

// bundle answers with the rendered archive, which contains secrets. The server keeps no copy.
func (d *Deploy) bundle(w http.ResponseWriter, r *http.Request) error {
	body, err := readSpec(w, r)
	if err != nil {
		return err
	}
	if !private(r) {
		return &answer.Problem{
			Status: http.StatusForbidden, Code: answer.Forbidden,
			Message: "connection is not private: no keys were generated",
			Hint:    "Use HTTPS, or run \"ticketing generate\" on your own machine.",
		}
	}
	generator := d.Generator.WithOptions(body.Init, body.WebhookURL)
	var archive []byte
	// The name is needed before rendering. Only its length is checked here; the generator validates
	// it.
	var named struct {
		Name string `json:"name"`
	}
	if safedecode.Settings.JSON(body.Spec, &named) != nil || len(named.Name) > maxReason {
		return badRequest("spec.name is invalid")
	}
	err = d.Record(r, named.Name, body.Reason, func() (err error) {
		_, archive, err = generator.Archive(body.Spec)
		if err != nil {
			return badRequest(err.Error())
		}
		return nil
	})
	if err != nil {
		return err
	}
	h := w.Header()
	h.Set("Content-Type", "application/gzip")
	h.Set("Content-Disposition", "attachment; filename="+strconv.Quote(named.Name+".tar.gz"))
	h.Set("Cache-Control", "no-store")
	_, err = w.Write(archive)
	return ignored(err)
}

// private reports whether nobody on the network can read the answer. That is so with TLS, or if a
// client on this machine connects to localhost. Behind a local proxy, the client may be anywhere.
func private(r *http.Request) bool {
	if r.TLS != nil {
		return true
	}
	for name := range r.Header {
		if strings.HasPrefix(name, "X-Forwarded") || name == "Forwarded" || name == "X-Real-Ip" || name == "Via" {
			return false
		}
	}
	return loopback.Is(r.RemoteAddr) && loopback.Is(r.Host)
}

// recorded writes audit entries for the rendering of a bundle.
func (a *configRoutes) recorded(r *http.Request, cluster, reason string, make func() error) error {
	if err := checkReason(reason); err != nil {
		return err
	}
	return a.actions.perform(r, "generate", &action{Reason: reason, ID: cluster}, func(context.Context) error {
		return make()
	})
}

// deploy wraps a handler of Deploy. It answers with an error if this server can't generate bundles.
func (a *configRoutes) deploy(h func(*Deploy) handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		if a.Generator == nil {
			return &answer.Problem{Status: http.StatusNotFound, Code: answer.NotFound, Message: "this server cannot generate bundles", Hint: "Use \"ticketing generate\"."}
		}
		return h(&Deploy{a.Generator, a.recorded})(w, r)
	}
}
