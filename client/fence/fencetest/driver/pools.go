package main

import (
	"context"
	"database/sql"
	"net/url"
	"time"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
	_ "github.com/mattn/go-sqlite3"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/fence"
)

const (
	poolSize    = 4
	frozenAfter = time.Second
)

func openPool(driver, address string) (block, error) {
	if driver == "pgx" {
		return openPgx(address)
	}
	db, guard, err := openDB(address)
	if err != nil {
		return nil, err
	}
	if driver == "gorm" || driver == "gorm-prepared" {
		return openGORM(db, guard, address, driver == "gorm-prepared")
	}
	return func(ctx context.Context, work func(transaction) error) error {
		tx, err := db.BeginTx(ctx, nil)
		if err != nil {
			return err
		}
		defer tx.Rollback()
		if err := work(sqlTransaction{tx, guard}); err != nil {
			return err
		}
		return tx.Commit()
	}, nil
}

func openDB(address string) (*sql.DB, *fence.Fence, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, nil, err
	}
	driver, source, newFence := "pgx", address, fence.PostgreSQL
	switch u.Scheme {
	case "mysql":
		driver, source, newFence = "mysql", u.User.Username()+"@tcp("+u.Host+")"+u.Path, fence.MySQL
	case "sqlite":
		driver, source, newFence = "sqlite3", u.Path, fence.SQLite
	}
	db, err := sql.Open(driver, source)
	if err != nil {
		return nil, nil, err
	}
	db.SetMaxOpenConns(poolSize)
	guard := newFence(db)
	guard.FrozenAfter = frozenAfter
	return db, guard, guard.Migrate(context.Background())
}

func insert(name string) string { return "INSERT INTO case_rows VALUES ('" + name + "')" }

// sqlTransaction uses database/sql.
type sqlTransaction struct {
	tx    *sql.Tx
	guard *fence.Fence
}

func (t sqlTransaction) check(ctx context.Context, locks []*client.Ticket, once bool) error {
	return protect(ctx, t.guard, fence.SQL(t.tx), locks, once)
}

func (t sqlTransaction) exec(ctx context.Context, statement string) error {
	_, err := t.tx.ExecContext(ctx, statement)
	return err
}

func (t sqlTransaction) write(ctx context.Context, name string) error {
	return t.exec(ctx, insert(name))
}

func (t sqlTransaction) savepoint(ctx context.Context, work func(transaction) error) error {
	if err := t.exec(ctx, "SAVEPOINT nested"); err != nil {
		return err
	}
	if err := work(t); err != nil {
		t.exec(ctx, "ROLLBACK TO SAVEPOINT nested") // fails if the fence has ended the transaction
		return err
	}
	return t.exec(ctx, "RELEASE SAVEPOINT nested")
}
