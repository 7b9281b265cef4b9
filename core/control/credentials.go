package control

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"

	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

const (
	credentialsPath = "/credentials"
	// maxCredentials has room for three files of 1 MiB in base64, and their revision.
	maxCredentials = 5 << 20
)

type connKey struct{}

func withConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// HandleCredentials makes the server answer Client.Credentials with the result of offer, as JSON. If that is nil, the
// server rejects the request. Call it before Serve.
func (s *Server) HandleCredentials(offer func(stream net.Conn, query url.Values) any) {
	s.mux.HandleFunc("GET "+credentialsPath, func(w http.ResponseWriter, r *http.Request) {
		stream, _ := r.Context().Value(connKey{}).(net.Conn)
		answer := offer(stream, r.URL.Query())
		if answer == nil {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(answer) // the client notices a broken connection
	})
}

// Credentials asks a member for its credentials, and decodes the answer. A member that shares none leaves into unchanged.
func (c *Client) Credentials(ctx context.Context, m replica.Member, query url.Values, into any) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+hostOf(m)+credentialsPath+"?"+query.Encode(), nil)
	if err != nil {
		return err
	}
	res, err := c.http.RoundTrip(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()

	switch res.StatusCode {
	case http.StatusOK:
		return safedecode.Records.ReadJSON(res.Body, maxCredentials, into)
	case http.StatusNotFound:
		_, _ = io.CopyN(io.Discard, res.Body, maxHeader) // so that the stream can be reused
		return nil
	}
	return fmt.Errorf("request for credentials failed: %s", res.Status)
}
