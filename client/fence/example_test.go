package fence_test

import (
	"context"
	"database/sql"
	"errors"
	"log"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/fence"
)

var (
	ctx    = context.Background()
	db     *sql.DB
	broker *client.Broker
)

// Pay an order exactly once, even if a holder pauses for longer than its lease.
func ExampleFence_Once() {
	payments := fence.PostgreSQL(db)
	ticket, err := broker.Acquire(ctx, "order-42", 5*time.Second, client.DefaultLease, 5*time.Second)
	if err != nil {
		log.Fatal(err)
	}
	defer ticket.Close()
	err = payments.Once(ctx, ticket, func(tx *sql.Tx) error {
		var paid bool
		err := tx.QueryRowContext(ctx, "SELECT paid FROM orders WHERE id = 42").Scan(&paid)
		if err != nil || paid {
			return err
		}
		_, err = tx.ExecContext(ctx, "UPDATE orders SET paid = true WHERE id = 42")
		return err
	})
	switch {
	case errors.Is(err, fence.ErrStale):
		log.Panic("not paid here, because another holder took over: ", err)
	case err != nil: // you can call Once again with the same ticket
		log.Panic(err)
	}
}
