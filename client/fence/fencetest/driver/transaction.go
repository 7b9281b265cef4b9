package main

import (
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/fence"
)

var errRollback = errors.New("the runner wants a rollback")

// rejections has the errors of a check. The first that matches counts.
var rejections = []meaning{
	{fence.ErrApplied, "applied"},
	{client.ErrLost, "lost"},
	{fence.ErrLate, "refused"},
	{fence.ErrStale, "stale"},
	{fence.ErrNoTransaction, "refused"},
	{fence.ErrNotExclusive, "refused"},
	{fence.ErrSingleProcess, "refused"},
}

// block runs work in a transaction. It commits if work returns nil.
type block func(ctx context.Context, work func(transaction) error) error

// transaction is that of one database driver or framework.
type transaction interface {
	check(ctx context.Context, locks []*client.Ticket, once bool) error
	exec(ctx context.Context, statement string) error
	write(ctx context.Context, name string) error
	savepoint(ctx context.Context, work func(transaction) error) error
}

// pools has a func() (block, error) for each driver and URL.
var pools sync.Map

func (a *actor) transact(ctx context.Context, command []string) {
	driver, url := command[1], command[2]
	open := sync.OnceValues(func() (block, error) { return openPool(driver, url) })
	pool, _ := pools.LoadOrStore(driver+" "+url, open)
	begin, err := pool.(func() (block, error))()
	if err != nil {
		a.print(wordFor(err, nil))
		return
	}
	a.runBlock(ctx, begin, command[0] == "connect")
}

// runBlock answers the command that begins a block, those inside it, and the one that ends it.
func (a *actor) runBlock(ctx context.Context, begin block, endAtOnce bool) {
	err := begin(ctx, func(tx transaction) error {
		if endAtOnce {
			a.print(wordFor(tx.exec(ctx, "COMMIT"), nil))
		} else {
			a.print("ok")
		}
		return a.serve(ctx, tx)
	})
	a.print(wordFor(err, []meaning{{errRollback, "ok"}}))
}

func (a *actor) serve(ctx context.Context, tx transaction) error {
	for {
		switch command := <-a.commands; command[0] {
		case "commit":
			return nil
		case "rollback":
			return errRollback
		case "fence":
			locks, _ := tickets.Load(command[1])
			a.print(wordFor(tx.check(ctx, locks.([]*client.Ticket), len(command) > 2), rejections))
		case "read":
			a.print(wordFor(tx.exec(ctx, "SELECT count(*) FROM case_rows"), nil))
		case "execute":
			a.print(wordFor(tx.exec(ctx, strings.Join(command[1:], " ")), nil))
		case "write":
			a.print(wordFor(tx.write(ctx, command[1]), nil))
		case "savepoint":
			a.runBlock(ctx, tx.savepoint, false)
		default:
			a.print("unsupported")
		}
	}
}
