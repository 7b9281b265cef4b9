package control

import (
	"context"
	"encoding/hex"
	"fmt"
	"net"
	"net/http"
	"strings"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// Client requests the status of other nodes. It keeps one connection to each, and is safe
// for concurrent use.
type Client struct{ http *http.Transport }

// NewClient returns a client that uses dial to open a control stream to the node id at addr.
func NewClient(dial func(ctx context.Context, addr, id string) (net.Conn, error)) *Client {
	return &Client{&http.Transport{
		DialContext: func(ctx context.Context, _, host string) (net.Conn, error) {
			addr, id, err := memberOf(host)
			if err != nil {
				return nil, err
			}
			return dial(ctx, addr, id)
		},
		DisableCompression:     true,
		MaxIdleConnsPerHost:    1,
		IdleConnTimeout:        idleTimeout / 2, // so that the server never closes a connection that is about to be used
		MaxResponseHeaderBytes: maxHeader,
	}}
}

// hostOf encodes a member as the host of a URL, so that http.Transport keeps a connection
// for each member.
func hostOf(m replica.Member) string { return hex.EncodeToString([]byte(m.ID + " " + m.Raft)) }

// memberOf decodes what hostOf has encoded.
func memberOf(host string) (addr, id string, err error) {
	host, _, err = net.SplitHostPort(host)
	if err != nil {
		return "", "", err
	}
	data, err := hex.DecodeString(host)
	id, addr, _ = strings.Cut(string(data), " ")
	return addr, id, err
}

// Status requests the status of a member. It returns link.ErrTooOld for one before version 0.11.0, because the
// fields that such a node doesn't send would read as good news.
func (c *Client) Status(ctx context.Context, m replica.Member) (st replica.Status, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+hostOf(m)+"/status", nil)
	if err != nil {
		return st, err
	}
	res, err := c.http.RoundTrip(req)
	if err != nil {
		return st, err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return st, fmt.Errorf("status request failed: %s", res.Status)
	}
	if err := safedecode.Records.ReadJSON(res.Body, maxResponse, &st); err != nil {
		return st, fmt.Errorf("invalid status: %w", err)
	}
	if st.Version == "" {
		return replica.Status{}, link.ErrTooOld
	}
	return st, nil
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }
