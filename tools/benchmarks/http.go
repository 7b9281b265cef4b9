package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
)

// httpLocker is a minimal client for docs/reference/http-api.md with one connection, and a new claim for each acquire. Like the
// clients for Redis and the lock port, it makes one write and one read for each request. Go's standard client would take
// CPU time from the server on the same machine.
type httpLocker struct {
	conn   net.Conn
	reader *bufio.Reader
	head   string // the headers of each request, up to the number in Content-Length

	body, request, answer []byte
}

var httpWorkers atomic.Int64

// httpAcquireOptions ends the body of an acquire.
var httpAcquireOptions = fmt.Sprintf(`","lease":"%v","wait":"%ds"}`, lease, ticketingWait)

// openHTTP spreads the workers over all addresses, like a load balancer.
func openHTTP(ctx context.Context, addrs []string) (locker, error) {
	addr := addrs[httpWorkers.Add(1)%int64(len(addrs))]
	conn, err := dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	head := " HTTP/1.1\r\nHost: " + addr + "\r\nContent-Type: application/json\r\n"
	if clientToken != "" {
		head += "Authorization: Bearer " + clientToken + "\r\n"
	}
	return &httpLocker{conn: conn, reader: bufio.NewReader(conn), head: head + "Content-Length: "}, nil
}

// lock needs a key that JSON doesn't escape.
func (h *httpLocker) lock(_ context.Context, key string) (func() error, error) {
	var claim [16]byte
	binary.BigEndian.PutUint64(claim[:], rand.Uint64())
	binary.BigEndian.PutUint64(claim[8:], rand.Uint64())
	h.body = appendAll(h.body[:0], `{"key":"`, key, `","claim":"`)
	h.body = append(hex.AppendEncode(h.body, claim[:]), httpAcquireOptions...)
	err := h.post("acquire")
	if err != nil {
		return nil, err
	}
	_, rest, _ := bytes.Cut(h.answer, []byte(`"token":"`))
	digits, _, _ := bytes.Cut(rest, []byte(`"`))
	token := string(digits)
	return func() error {
		h.body = appendAll(h.body[:0], `{"key":"`, key, `","token":"`, token, `"}`)
		return h.post("release")
	}, nil
}

// post sends h.body, and reads the body of the answer into h.answer. Any status but 200 is an error.
func (h *httpLocker) post(operation string) error {
	h.request = appendAll(h.request[:0], "POST /v1/", operation, h.head)
	h.request = append(strconv.AppendInt(h.request, int64(len(h.body)), 10), "\r\n\r\n"...)
	h.request = append(h.request, h.body...)
	_, err := h.conn.Write(h.request)
	if err != nil {
		return err
	}

	succeeded, length, err := h.readHead()
	if err != nil {
		return err
	}
	h.answer = slices.Grow(h.answer[:0], length)[:length]
	_, err = io.ReadFull(h.reader, h.answer)
	if err == nil && !succeeded {
		return fmt.Errorf("the server answered %s", h.answer)
	}
	return err
}

// readHead reads the status and the headers of an answer, and returns the length of its body.
func (h *httpLocker) readHead() (succeeded bool, length int, err error) {
	for {
		line, err := h.reader.ReadSlice('\n')
		line = bytes.TrimSpace(line)
		if err != nil || len(line) == 0 {
			return succeeded, length, err
		}
		succeeded = succeeded || string(line) == "HTTP/1.1 200 OK"
		number, isLength := bytes.CutPrefix(line, []byte("Content-Length: "))
		if !isLength {
			continue
		}
		length, err = strconv.Atoi(string(number))
		if err != nil {
			return false, 0, err
		}
	}
}

func appendAll(b []byte, texts ...string) []byte {
	for _, text := range texts {
		b = append(b, text...)
	}
	return b
}
