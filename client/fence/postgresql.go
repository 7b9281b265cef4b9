package fence

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// attempt is the result of the statement try_store. clients/fence-sql describes the statements and their outcomes.
type attempt struct {
	outcome  string
	accepted int // how many tickets have passed
	warning  string
}

// inspectPostgreSQL leaves the inspection to the first store, which saves round trips. With a lost lock, it stores
// nothing.
func (c *check) inspectPostgreSQL(ctx context.Context) error {
	c.uninspected = true
	if findLost(c.tickets) == nil {
		return nil
	}
	_, err := c.storeInPostgreSQL(ctx, nil)
	return err
}

// storeInPostgreSQL passes all tickets at once. It stops after one that was rejected or had to wait.
func (c *check) storeInPostgreSQL(ctx context.Context, tickets []Ticket) (done int, err error) {
	first := c.tickets[0]
	err = c.prepareStore(ctx, tickets)
	if err != nil && isClosedInPgx(err) {
		err = fmt.Errorf("%w: %w", ErrNoTransaction, err)
	}
	if err != nil {
		return 0, failed("check transaction", first, err)
	}

	result, err := c.storeInSlices(ctx, tickets)
	if err != nil {
		return 0, err
	}
	switch result.outcome {
	case "accepted":
		return result.accepted, nil
	case "rejected":
		return result.accepted + 1, c.explainRejection(ctx, tickets[result.accepted])
	case "no_transaction":
		return 0, failed("check transaction", first, ErrNoTransaction)
	case "used_table":
		return 0, lateError(first, usedTable)
	case "in_savepoint":
		return 0, lateError(first, inSavepoint)
	case "uninspected":
		return 0, lateError(first, unknownLateness(result.warning))
	}
	return 0, failed("check token", first, fmt.Errorf("unexpected outcome %q", result.outcome))
}

// prepareStore passes the arguments of tryStore.
func (c *check) prepareStore(ctx context.Context, tickets []Ticket) error {
	frozenAfter, idleTimeout, inspect := "0", "0", "none"
	if c.FrozenAfter >= 0 {
		frozenAfter = milliseconds(cmp.Or(c.FrozenAfter, DefaultFrozenAfter))
	}
	if c.IdleTimeout > 0 {
		idleTimeout = milliseconds(c.IdleTimeout)
	}
	if c.uninspected {
		inspect = "all"
		c.uninspected = false
	}

	keys, tokens, once := array(tickets, Ticket.Key), array(tickets, digits), strconv.FormatBool(c.once)
	_, err := c.tx.exec(ctx, postgreSQLPrepareStore, keys, tokens, once, frozenAfter, idleTimeout, inspect)
	return err
}

// storeInSlices waits for a blocked key's row in slices, and asks the locks between them. The statements end a frozen
// predecessor themselves, on the check's own connection.
func (c *check) storeInSlices(ctx context.Context, tickets []Ticket) (attempt, error) {
	result, err := c.tryStore(ctx)
	if err != nil {
		return result, failed("check token", c.tickets[0], err)
	}
	for result.outcome == "waiting" {
		blocked, logged := tickets[result.accepted], result.warning
		if lost := findLost(c.tickets); lost != nil {
			return result, lost
		}
		if _, err := c.tx.exec(ctx, postgreSQLPrepareRetry); err != nil {
			return result, failed("check token", blocked, err)
		}
		result, err = c.tryStore(ctx)
		if err != nil {
			return result, failed("check token", blocked, err)
		}
		if result.warning != logged {
			loggerOf(blocked).LogAttrs(ctx, slog.LevelWarn, "fence: the check was blocked",
				slog.String("key", blocked.Key()), slog.String("detail", result.warning))
		}
	}
	return result, nil
}

// tryStore waits for at most one slice at each key.
func (c *check) tryStore(ctx context.Context) (result attempt, err error) {
	if _, err := c.tx.exec(ctx, postgreSQLTryStore); err != nil {
		return result, err
	}
	var accepted string
	if err := c.tx.queryRow(ctx, postgreSQLStoreOutcome).Scan(&result.outcome, &accepted, &result.warning); err != nil {
		return result, err
	}
	result.accepted, err = strconv.Atoi(accepted)
	return result, err
}

var elementEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// array returns a value of each ticket in PostgreSQL's syntax, because each driver has its own way to pass a slice.
func array(tickets []Ticket, value func(Ticket) string) string {
	elements := make([]string, len(tickets))
	for i, ticket := range tickets {
		elements[i] = `"` + elementEscapes.Replace(value(ticket)) + `"`
	}
	return "{" + strings.Join(elements, ",") + "}"
}

// milliseconds returns a positive duration as text, in the range of PostgreSQL's timeouts.
func milliseconds(d time.Duration) string {
	return strconv.FormatInt(min(max(d.Milliseconds(), 1), math.MaxInt32), 10)
}

// loggerOf returns the logger of a ticket's broker, or else slog's default.
func loggerOf(ticket Ticket) *slog.Logger {
	t, ok := ticket.(*client.Ticket)
	if !ok {
		return slog.Default()
	}
	return clienthook.Logger(t)
}
