package main

import (
	"context"
	"fmt"
	"io"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const etcdConnectTimeout = 5 * time.Second

// etcdLocker is the mutex of etcd's Go client. Each worker has its own session (an etcd lease).
type etcdLocker struct{ session *concurrency.Session }

func openEtcd(_ context.Context, addrs []string) (locker, error) {
	client, err := clientv3.New(clientv3.Config{Endpoints: addrs, DialTimeout: etcdConnectTimeout, TLS: clientTLS})
	if err != nil {
		return nil, err
	}
	session, err := concurrency.NewSession(client, concurrency.WithTTL(int(lease.Seconds())))
	return etcdLocker{session}, err
}

func (e etcdLocker) lock(ctx context.Context, key string) (func() error, error) {
	mutex := concurrency.NewMutex(e.session, "/bench/"+key)
	if err := mutex.Lock(ctx); err != nil {
		return nil, err
	}
	return func() error { return mutex.Unlock(ctx) }, nil
}

// printEtcdLeader waits until all nodes know a leader, and prints its address.
func printEtcdLeader(addrs []string, out io.Writer) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	client, err := clientv3.New(clientv3.Config{Endpoints: addrs, DialTimeout: etcdConnectTimeout, TLS: clientTLS})
	if err != nil {
		return err
	}
	defer client.Close()
	for wait(ctx, nil, retryInterval) == nil {
		leader, known := "", 0
		for _, addr := range addrs {
			if s, err := client.Status(ctx, addr); err == nil && s.Leader != 0 {
				if known++; s.Leader == s.Header.MemberId {
					leader = addr
				}
			}
		}
		if known == len(addrs) && leader != "" {
			_, err := fmt.Fprintln(out, leader)
			return err
		}
	}
	return fmt.Errorf("etcd has no leader: %w", ctx.Err())
}
