// Command godriver is the Go client for the library benchmarks. It acquires and releases locks with Ticketing's Go library, with
// redsync for Redis, or with etcd's mutex. ../README.md describes these benchmark clients, which it calls drivers.
package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/ticketing-io/ticketing/client"
)

const peerLease = 30 * time.Second

// hold takes a lock for one of the callers, and releases it.
type hold func(ctx context.Context, caller int, key string) error

func main() {
	log.SetFlags(0)
	systems := map[string]func() (hold, error){"ticketing": openTicketing, "redis": openRedis, "etcd": openEtcd}
	open := systems[os.Args[len(os.Args)-1]]
	if open == nil {
		log.Fatal("usage: godriver ticketing|redis|etcd")
	}
	hold, err := open()
	if err != nil {
		log.Fatal(err)
	}
	if os.Getenv("BENCH_NEW_KEYS") != "" {
		hold = hold.withNewKeys()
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

// withNewKeys returns a hold that appends a new number to each key.
func (h hold) withNewKeys() hold {
	var last atomic.Int64
	return func(ctx context.Context, caller int, key string) error {
		return h(ctx, caller, fmt.Sprint(key, ":", last.Add(1)))
	}
}

func (h hold) repeat(callers int, length time.Duration) int64 {
	end := time.Now().Add(length)
	var locks atomic.Int64
	var all sync.WaitGroup
	for caller := range callers {
		key := cmp.Or(os.Getenv("BENCH_KEY"), fmt.Sprint("go-", caller))
		all.Go(func() {
			for time.Now().Before(end) {
				err := h(context.Background(), caller, key)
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
	return func(ctx context.Context, _ int, key string) error {
		return broker.Hold(ctx, []string{key}, client.HoldOptions{}, work)
	}, err
}

// trusting returns a TLS configuration that trusts the certificates in a PEM file.
func trusting(file string) (*tls.Config, error) {
	ca, err := os.ReadFile(file)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	return &tls.Config{RootCAs: roots}, err
}

func openRedis() (hold, error) {
	secure, err := trusting(os.Getenv("REDIS_CA"))
	if err != nil {
		return nil, err
	}
	server := redis.NewClient(&redis.Options{Addr: "127.0.0.1:" + os.Getenv("REDIS_PORT"), TLSConfig: secure})
	locks := redsync.New(goredis.NewPool(server))
	return func(ctx context.Context, _ int, key string) error {
		mutex := locks.NewMutex(key, redsync.WithExpiry(peerLease))
		err := mutex.LockContext(ctx)
		if err != nil {
			return err
		}
		_, err = mutex.UnlockContext(ctx)
		return err
	}, nil
}

// openEtcd gives each caller its own session, because mutexes of one session don't exclude each other.
func openEtcd() (hold, error) {
	secure, err := trusting(os.Getenv("ETCD_CA"))
	if err != nil {
		return nil, err
	}
	cluster, err := etcd.New(etcd.Config{Endpoints: strings.Split(os.Getenv("ETCD_ADDRS"), ","), TLS: secure})
	newSession := func() (*concurrency.Session, error) {
		return concurrency.NewSession(cluster, concurrency.WithTTL(int(peerLease.Seconds())))
	}

	var sessions sync.Map // by caller: a function that opens the session on its first call
	return func(ctx context.Context, caller int, key string) error {
		open, _ := sessions.LoadOrStore(caller, sync.OnceValues(newSession))
		session, err := open.(func() (*concurrency.Session, error))()
		if err != nil {
			return err
		}
		mutex := concurrency.NewMutex(session, "/bench/"+key)
		err = mutex.Lock(ctx)
		if err != nil {
			return err
		}
		return mutex.Unlock(ctx)
	}, err
}
