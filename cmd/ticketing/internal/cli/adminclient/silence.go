package adminclient

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
)

// transferTransport sends requests that may take any time. It ends one if no data moves in either direction
// for TransferTimeout. While the server commits a restore, its interim answers are such data.
type transferTransport struct{ next http.RoundTripper }

var errSilent = fmt.Errorf("no data sent or received for %s", TransferTimeout)

// RoundTrip sends a request. The limit also applies to the body of the response, until that is closed.
func (t transferTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(req.Context())
	timer := time.AfterFunc(TransferTimeout, func() { cancel(errSilent) })
	moved := func() { timer.Reset(TransferTimeout) }
	end := func() {
		timer.Stop()
		cancel(nil)
	}

	req = req.Clone(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		Got1xxResponse: func(int, textproto.MIMEHeader) error {
			moved()
			return nil
		},
	}))
	req.Header.Set(answer.PreferHeader, answer.PreferProcessing)
	if req.ContentLength > 0 {
		req.Body = watchedBody{req.Body, moved, func() {}}
	}
	resp, err := t.next.RoundTrip(req)
	if err != nil {
		end()
		return nil, err
	}
	moved()
	resp.Body = watchedBody{resp.Body, moved, end}
	return resp, nil
}

// watchedBody reports each read, and its end.
type watchedBody struct {
	io.ReadCloser
	moved, closed func()
}

func (b watchedBody) Read(data []byte) (int, error) {
	n, err := b.ReadCloser.Read(data)
	if n > 0 {
		b.moved()
	}
	return n, err
}

func (b watchedBody) Close() error {
	defer b.closed()
	return b.ReadCloser.Close()
}
