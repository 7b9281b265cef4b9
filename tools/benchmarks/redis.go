package main

import (
	"bufio"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"time"
)

// lease is the lease of each lock in all systems. It is long enough not to expire in the loop.
const lease = 30 * time.Second

// redisPoll is the pause between two attempts to lock a key, because Redis has no queue.
const redisPoll = time.Millisecond

// compareAndDelete releases a lock only if the caller still holds it.
const compareAndDelete = `if redis.call("GET", KEYS[1]) == ARGV[1] then return redis.call("DEL", KEYS[1]) end return 0`

// redis is the usual lock on one Redis: SET NX EX with a unique value, released by a script that compares and deletes.
// It is a minimal client, like ticketing. A library would take processor time from the server on the same machine.
type redis struct {
	conn    net.Conn
	reader  *bufio.Reader
	script  string // the digest of compareAndDelete
	value   uint64 // of the last lock
	request []byte
}

func openRedis(ctx context.Context, addrs []string) (locker, error) {
	conn, err := dial(ctx, addrs[0])
	if err != nil {
		return nil, err
	}
	r := &redis{conn: conn, reader: bufio.NewReader(conn), value: rand.Uint64()}
	r.script, err = r.call("SCRIPT", "LOAD", compareAndDelete)
	return r, err
}

func (r *redis) lock(_ context.Context, key string) (func() error, error) {
	r.value++
	value, seconds := strconv.FormatUint(r.value, 16), strconv.Itoa(int(lease.Seconds()))
	for {
		answer, err := r.call("SET", key, value, "NX", "EX", seconds)
		if err != nil {
			return nil, err
		}
		if answer == "OK" {
			return func() error { return r.unlock(key, value) }, nil
		}
		time.Sleep(redisPoll)
	}
}

func (r *redis) unlock(key, value string) error {
	deleted, err := r.call("EVALSHA", r.script, "1", key, value)
	if err == nil && deleted != "1" {
		return fmt.Errorf("release %s: the lock was lost", key)
	}
	return err
}

// call sends a command, and returns its answer: a status, a number, a string of one line, or "" for nil.
func (r *redis) call(words ...string) (string, error) {
	r.request = appendLength(r.request[:0], '*', len(words))
	for _, word := range words {
		r.request = appendLength(r.request, '$', len(word))
		r.request = append(r.request, word...)
		r.request = append(r.request, "\r\n"...)
	}
	if _, err := r.conn.Write(r.request); err != nil {
		return "", err
	}
	line, err := r.readLine()
	switch {
	case err != nil, line == "$-1":
		return "", err
	case strings.HasPrefix(line, "$"):
		return r.readLine()
	case strings.HasPrefix(line, "+"), strings.HasPrefix(line, ":"):
		return line[1:], nil
	}
	return "", fmt.Errorf("%s: Redis answered %q", words[0], line)
}

func (r *redis) readLine() (string, error) {
	line, err := r.reader.ReadString('\n')
	return strings.TrimSuffix(line, "\r\n"), err
}

func appendLength(b []byte, kind byte, n int) []byte {
	b = append(b, kind)
	b = strconv.AppendInt(b, int64(n), 10)
	return append(b, "\r\n"...)
}
