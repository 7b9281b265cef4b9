package main

import (
	"context"
	"database/sql"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
	"gorm.io/driver/mysql"
	"gorm.io/driver/postgres"
	"gorm.io/driver/sqlite"
	"gorm.io/gorm"
	"gorm.io/gorm/logger"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/fence"
)

func protect(ctx context.Context, guard *fence.Fence, tx fence.Tx, locks []*client.Ticket, once bool) error {
	var more []fence.Ticket
	for _, lock := range locks[1:] {
		more = append(more, lock)
	}
	if once {
		return guard.ProtectOnce(ctx, tx, locks[0], more...)
	}
	return guard.Protect(ctx, tx, locks[0], more...)
}

func openPgx(address string) (block, error) {
	config, err := pgxpool.ParseConfig(address)
	if err != nil {
		return nil, err
	}
	config.MaxConns = poolSize
	pool, err := pgxpool.NewWithConfig(context.Background(), config)
	if err != nil {
		return nil, err
	}
	guard := fence.PostgreSQL(stdlib.OpenDBFromPool(pool))
	guard.FrozenAfter = frozenAfter
	return func(ctx context.Context, work func(transaction) error) error {
		return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error { return work(pgxTransaction{tx, guard}) })
	}, guard.Migrate(context.Background())
}

type pgxTransaction struct {
	tx    pgx.Tx
	guard *fence.Fence
}

func (t pgxTransaction) check(ctx context.Context, locks []*client.Ticket, once bool) error {
	return protect(ctx, t.guard, fence.Pgx(t.tx), locks, once)
}

func (t pgxTransaction) exec(ctx context.Context, statement string) error {
	_, err := t.tx.Exec(ctx, statement)
	return err
}

func (t pgxTransaction) write(ctx context.Context, name string) error {
	return t.exec(ctx, insert(name))
}

func (t pgxTransaction) savepoint(ctx context.Context, work func(transaction) error) error {
	return pgx.BeginFunc(ctx, t.tx, func(tx pgx.Tx) error { return work(pgxTransaction{tx, t.guard}) })
}

func openGORM(pool *sql.DB, guard *fence.Fence, address string, prepare bool) (block, error) {
	dialector := postgres.New(postgres.Config{Conn: pool})
	switch scheme, _, _ := strings.Cut(address, ":"); scheme {
	case "mysql":
		dialector = mysql.New(mysql.Config{Conn: pool})
	case "sqlite":
		dialector = sqlite.New(sqlite.Config{Conn: pool})
	}
	db, err := gorm.Open(dialector, &gorm.Config{PrepareStmt: prepare, Logger: logger.Discard})
	return gormTransaction{db, guard}.savepoint, err
}

type gormTransaction struct {
	tx    *gorm.DB
	guard *fence.Fence
}

type caseRow struct{ Name string }

func (t gormTransaction) check(ctx context.Context, locks []*client.Ticket, once bool) error {
	return protect(ctx, t.guard, fence.GORM(t.tx), locks, once)
}

func (t gormTransaction) exec(_ context.Context, statement string) error {
	return t.tx.Exec(statement).Error
}

func (t gormTransaction) write(_ context.Context, name string) error {
	return t.tx.Create(&caseRow{name}).Error
}

// savepoint also begins the outermost transaction, because GORM has one method for both.
func (t gormTransaction) savepoint(_ context.Context, work func(transaction) error) error {
	return t.tx.Transaction(func(tx *gorm.DB) error { return work(gormTransaction{tx, t.guard}) })
}
