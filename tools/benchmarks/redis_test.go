package main

import (
	"bufio"
	"bytes"
	"net"
	"strings"
	"testing"
)

// recordingConn keeps what is written to it.
type recordingConn struct {
	net.Conn
	written bytes.Buffer
}

func (c *recordingConn) Write(b []byte) (int, error) { return c.written.Write(b) }

func TestRedisLock(t *testing.T) {
	const set = "*6\r\n$3\r\nSET\r\n$3\r\nkey\r\n$1\r\n1\r\n$2\r\nNX\r\n$2\r\nEX\r\n$2\r\n30\r\n"
	const release = "*5\r\n$7\r\nEVALSHA\r\n$3\r\nsha\r\n$1\r\n1\r\n$3\r\nkey\r\n$1\r\n1\r\n"
	for name, test := range map[string]struct{ answers, requests, failure string }{
		"free key":  {"+OK\r\n:1\r\n", set + release, ""},
		"held key":  {"$-1\r\n+OK\r\n:1\r\n", set + set + release, ""},
		"lost lock": {"+OK\r\n:0\r\n", set + release, "the lock was lost"},
		"error":     {"-MISCONF the disk is full\r\n", set, "the disk is full"},
		"no answer": {"", set, "EOF"},
	} {
		t.Run(name, func(t *testing.T) {
			conn := new(recordingConn)
			r := &redis{conn: conn, reader: bufio.NewReader(strings.NewReader(test.answers)), script: "sha"}
			unlock, err := r.lock(t.Context(), "key")
			if err == nil {
				err = unlock()
			}
			if got := conn.written.String(); got != test.requests {
				t.Errorf("sent %q, want %q", got, test.requests)
			}
			if test.failure == "" && err != nil {
				t.Errorf("got %v, want no error", err)
			}
			if test.failure != "" && (err == nil || !strings.Contains(err.Error(), test.failure)) {
				t.Errorf("got %v, want an error with %q", err, test.failure)
			}
		})
	}
}
