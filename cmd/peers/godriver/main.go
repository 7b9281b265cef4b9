// Command godriver takes free locks with the Go library or with redsync. ../README.md describes the drivers.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"

	"github.com/ticketing-io/ticketing/client"
)

const redisLease = 30 * time.Second

// hold takes a lock and releases it.
type hold func(ctx context.Context, key string) error

func main() {
	log.SetFlags(0)
	open := map[string]func() (hold, error){"ticketing": openTicketing, "redis": openRedis}[os.Args[len(os.Args)-1]]
	if open == nil {
		log.Fatal("usage: godriver ticketing|redis")
	}
	hold, err := open()
	if err != nil {
		log.Fatal(err)
	}
	for {
		var callers, milliseconds int
		_, err = fmt.Scanln(&callers, &milliseconds)
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(hold.repeat(callers, time.Duration(milliseconds)*time.Millisecond))
	}
}

func (h hold) repeat(callers int, length time.Duration) int64 {
	end := time.Now().Add(length)
	var locks atomic.Int64
	var all sync.WaitGroup
	for caller := range callers {
		key := fmt.Sprint("go-", caller)
		all.Go(func() {
			for time.Now().Before(end) {
				err := h(context.Background(), key)
				if err != nil {
					log.Fatal(err)
				}
				locks.Add(1)
			}
		})
	}
	all.Wait()
	return locks.Load()
}

func openTicketing() (hold, error) {
	broker, err := client.New(client.Config{})
	work := func(context.Context, []*client.Ticket) error { return nil }
	return func(ctx context.Context, key string) error {
		return broker.Hold(ctx, []string{key}, client.HoldOptions{}, work)
	}, err
}

func openRedis() (hold, error) {
	ca, err := os.ReadFile(os.Getenv("REDIS_CA"))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	server := redis.NewClient(&redis.Options{Addr: "127.0.0.1:" + os.Getenv("REDIS_PORT"), TLSConfig: &tls.Config{RootCAs: roots}})
	locks := redsync.New(goredis.NewPool(server))
	return func(ctx context.Context, key string) error {
		mutex := locks.NewMutex(key, redsync.WithExpiry(redisLease))
		err := mutex.LockContext(ctx)
		if err != nil {
			return err
		}
		_, err = mutex.UnlockContext(ctx)
		return err
	}, nil
}
