package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strconv"
	"time"
)

// The subcommands for cluster.sh.

// holdLease is the longest lease, in seconds.
const holdLease = 250

// holdBatch is the number of acquires that holdKeys sends before it reads the replies. A server stops
// reading from a connection when 256 replies are waiting.
const holdBatch = 128

// printLeader prints the client address of the leader.
func printLeader(addrs []string, out io.Writer) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	t, err := findLeader(ctx, addrs)
	if err != nil {
		return err
	}
	defer t.conn.Close()
	_, err = fmt.Fprintln(out, t.addr)
	return err
}

// printReady repeats an acquire and its release until they succeed. It prints the time in seconds that
// this took.
func printReady(addrs []string, out io.Writer) error {
	start := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	for {
		err := acquireOnce(ctx, addrs)
		if err == nil {
			_, err = fmt.Fprintf(out, "%.3f\n", time.Since(start).Seconds())
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(retryInterval):
		}
	}
}

func acquireOnce(ctx context.Context, addrs []string) error {
	t, err := findLeader(ctx, addrs)
	if err != nil {
		return err
	}
	defer t.conn.Close()
	unlock, err := t.lock(ctx, "ready")
	if err != nil {
		return err
	}
	return unlock()
}

// holdKeys acquires n keys. They stay held until their leases expire, although the connection is closed.
func holdKeys(addrs []string, n string) error {
	count, err := strconv.Atoi(n)
	if err != nil {
		return fmt.Errorf("number of keys %q: %w", n, err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	t, err := findLeader(ctx, addrs)
	if err != nil {
		return err
	}
	defer t.conn.Close()
	requests := bufio.NewWriter(t.conn)
	for sent := 0; sent < count; {
		batch := min(holdBatch, count-sent)
		for range batch {
			t.acquire("held-"+strconv.Itoa(sent), 0, holdLease)
			requests.Write(t.frame) // Flush returns its error
			sent++
		}
		if err := requests.Flush(); err != nil {
			return err
		}
		for range batch {
			if op, _, err := t.readReply(); err != nil || op != 'A' {
				return fmt.Errorf("hold one of %d keys: answered %q (%v)", count, op, err)
			}
		}
	}
	return nil
}
