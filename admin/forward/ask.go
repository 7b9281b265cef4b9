package forward

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// maxAnswer is the limit for the answer to Ask in bytes. The largest is a ledger of the webhook with a problem of each job.
const maxAnswer = 48 << 20

// memberKey is the context key of the node to dial.
type memberKey struct{}

// statusError is the answer with which another node has rejected a request.
type statusError struct {
	status int
	body   []byte
}

func (e statusError) Error() string {
	return fmt.Sprintf("status %d %s", e.status, http.StatusText(e.status))
}

// HTTPStatus lets callers tell the reasons apart.
func (e statusError) HTTPStatus() int { return e.status }

// Ask sends a GET request of the API to another node and decodes its own answer. This node has the
// role admin there, by its certificate.
func (f *Forwarder) Ask(ctx context.Context, to replica.Member, path string, query url.Values, into any) error {
	return f.Send(ctx, to, http.MethodGet, path, query, into)
}

// Send is Ask with another method. The request has no body.
func (f *Forwarder) Send(ctx context.Context, to replica.Member, method, path string, query url.Values, into any) error {
	return f.send(ctx, to, method, path, query, nil, into)
}

// Post is Ask for an action with a JSON body. It discards the answer.
func (f *Forwarder) Post(ctx context.Context, to replica.Member, path string, body []byte) error {
	return f.send(ctx, to, http.MethodPost, path, nil, bytes.NewReader(body), new(any))
}

// Call is Ask if body is nil, and otherwise posts it as JSON. It returns the other node's refusal as an *answer.Problem.
func (f *Forwarder) Call(ctx context.Context, to replica.Member, path string, body, into any) error {
	if body == nil {
		return withProblem(f.Ask(ctx, to, path, nil, into))
	}
	data, err := json.Marshal(body)
	if err != nil {
		return err
	}
	return withProblem(f.send(ctx, to, http.MethodPost, path, nil, bytes.NewReader(data), into))
}

// withProblem replaces a statusError with the problem in its body, if it has one.
func withProblem(err error) error {
	refusal, _ := errors.AsType[statusError](err)
	var form struct {
		Error *answer.Problem `json:"error"`
	}
	invalid := safedecode.Settings.JSON(refusal.body, &form)
	if invalid != nil || form.Error == nil {
		return err
	}
	form.Error.Status = refusal.status
	return form.Error
}

func (f *Forwarder) send(ctx context.Context, to replica.Member, method, path string, query url.Values, body io.Reader, into any) error {
	if !f.enter() {
		return net.ErrClosed
	}
	defer f.wg.Done()
	ctx, cancel := context.WithCancel(context.WithValue(ctx, memberKey{}, to))
	defer cancel()
	defer context.AfterFunc(f.ctx, cancel)()
	own := url.Values{"local": {"1"}}
	for name, values := range query {
		own[name] = values
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://"+to.ID+prefix+path[1:]+"?"+own.Encode(), body)
	if err != nil {
		return err
	}
	req.Header.Set(userHeader, "server")
	res, err := f.others.RoundTrip(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		// A stranger's cookie can cause a refusal. Unless it is read, each would cost a new stream and its handshake.
		text, _ := io.ReadAll(io.LimitReader(res.Body, maxBody))
		return statusError{res.StatusCode, text}
	}
	if err := safedecode.Records.ReadJSON(res.Body, maxAnswer, into); err != nil {
		return fmt.Errorf("invalid response: %w", err)
	}
	_, err = io.Copy(io.Discard, res.Body) // so that the stream can be reused
	return err
}
