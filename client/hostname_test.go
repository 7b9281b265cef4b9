package client

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestDialGetsPastSilentAddressesOfAName(t *testing.T) {
	for working, want := range map[string]time.Duration{"locks:1": 0, "b:1": headStart, "c:1": 2 * headStart, "a:1": 3 * headStart, "": time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			h := hostDialer{
				lookUp: func(context.Context, string) ([]string, error) { return []string{"a", "b", "c"}, nil },
				dial: func(ctx context.Context, _, addr string) (net.Conn, error) {
					if addr == working {
						return new(net.TCPConn), nil
					}
					<-ctx.Done()
					return nil, ctx.Err()
				},
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			var wantErr error
			if working == "" {
				wantErr = context.DeadlineExceeded
			}
			began := time.Now()
			_, err := h.connect(ctx, "tcp", "locks:1")
			if !errors.Is(err, wantErr) || time.Since(began) != want {
				t.Errorf("only %q answers: got %v after %v, want %v after %v", working, err, time.Since(began), wantErr, want)
			}
		})
	}
}

func TestDialClosesAConnectionThatComesSecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		late, peer := net.Pipe()
		h := hostDialer{
			lookUp: func(context.Context, string) ([]string, error) { return []string{"a", "b"}, nil },
			dial: func(ctx context.Context, _, addr string) (net.Conn, error) {
				if addr == "b:1" {
					return new(net.TCPConn), nil
				}
				<-ctx.Done()
				return late, nil
			},
		}
		if conn, err := h.connect(t.Context(), "tcp", "locks:1"); err != nil || conn == late {
			t.Fatalf("got %v and %v, want the first connection", conn, err)
		}
		peer.SetDeadline(time.Now().Add(time.Second))
		if _, err := peer.Read(nil); !errors.Is(err, io.EOF) {
			t.Errorf("the second connection is still open: %v", err)
		}
	})
}
