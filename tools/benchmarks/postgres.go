package main

import (
	"context"
	"errors"
	"hash/fnv"

	"github.com/jackc/pgx/v5"
)

const (
	advisoryLock   = `SELECT pg_advisory_lock($1)`
	advisoryUnlock = `SELECT pg_advisory_unlock($1)`
	// advisoryLockWithToken also commits a fencing token, in the same round trip. postgres.sh creates the table.
	advisoryLockWithToken = `INSERT INTO tokens SELECT $1::bigint, 1 FROM pg_advisory_lock($1::bigint)
		ON CONFLICT (key) DO UPDATE SET token = tokens.token + 1 RETURNING token`
)

// postgresLocker holds advisory locks in a session of its own. The driver prepares each statement once.
type postgresLocker struct {
	conn    *pgx.Conn
	acquire string
}

// openPostgres returns an opener whose clients acquire with a statement.
func openPostgres(acquire string) opener {
	return func(ctx context.Context, addrs []string) (locker, error) {
		config, err := pgx.ParseConfig("postgres://postgres@" + addrs[0] + "/postgres?sslmode=disable")
		if err != nil {
			return nil, err
		}
		if clientTLS != nil {
			config.TLSConfig = clientTLS.Clone()
			config.TLSConfig.ServerName = config.Host
		}
		conn, err := pgx.ConnectConfig(ctx, config)
		return postgresLocker{conn, acquire}, err
	}
}

func (p postgresLocker) lock(ctx context.Context, key string) (func() error, error) {
	hash := fnv.New64a()
	hash.Write([]byte(key))
	number := int64(hash.Sum64())
	_, err := p.conn.Exec(ctx, p.acquire, number)
	return func() error { return p.unlock(ctx, number) }, err
}

func (p postgresLocker) unlock(ctx context.Context, number int64) error {
	var wasHeld bool
	err := p.conn.QueryRow(ctx, advisoryUnlock, number).Scan(&wasHeld)
	if err == nil && !wasHeld {
		return errors.New("the session didn't hold the lock")
	}
	return err
}
