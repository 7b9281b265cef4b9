package fence

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// lostReadTimeout limits the read that tells a lost lock from a stale or applied one. It can wait in MySQL at
// SERIALIZABLE.
const lostReadTimeout = 5 * time.Second

// Protect checks the fencing tokens in a transaction that you have begun yourself, and fails with ErrStale if a newer
// holder has written. As with [Fence.OneOfMany], you can run several such transactions under one lock.
//
// Call it as the first statement, outside of any nested transaction, or it fails with ErrLate. Pass all of the
// transaction's tickets in one call. After any error, none of the transaction's writes can commit, and its commit
// fails. Roll it back as usual.
func (f *Fence) Protect(ctx context.Context, tx Tx, ticket Ticket, more ...Ticket) error {
	return f.protect(ctx, &check{Fence: f, tx: tx.transaction}, append([]Ticket{ticket}, more...))
}

// ProtectOnce is like [Fence.Protect], but lets only one transaction commit under the ticket, as [Fence.Once] does.
//
// After ErrApplied, the transaction is empty and read-only, so you can either commit it or roll it back. SQLite has no
// read-only transactions, so there the commit returns [sql.ErrTxDone].
func (f *Fence) ProtectOnce(ctx context.Context, tx Tx, ticket Ticket, more ...Ticket) error {
	return f.protect(ctx, &check{Fence: f, tx: tx.transaction, once: true}, append([]Ticket{ticket}, more...))
}

// check is one check of a transaction.
type check struct {
	*Fence
	tx      transaction
	tickets []Ticket // one for each key, in the order of the keys
	once    bool     // an equal token is already applied

	uninspected bool // in PostgreSQL, the next store must look for a late check
}

// protect checks the application's transaction. After an error, it makes sure that none of its writes can commit.
func (f *Fence) protect(ctx context.Context, c *check, tickets []Ticket) error {
	if c.tx == nil {
		return fmt.Errorf("fence: %w: key %q: pass a transaction that has begun", ErrNoTransaction, tickets[0].Key())
	}
	err := c.join(ctx, tickets)
	if err == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), endTimeout)
	defer cancel()
	if errors.Is(err, ErrApplied) {
		err = cmp.Or(c.confirmApplied(ctx, tickets), err)
	}
	mayCommit := errors.Is(err, ErrApplied) && f.dialect.seal != ""
	if !mayCommit {
		c.tx.abort(ctx)
	}
	return err
}

// confirmApplied replaces the transaction by an empty one, which is read-only if the database can do that. It fails if
// the equal token is gone then, because only an earlier check of the same transaction had stored it.
func (c *check) confirmApplied(ctx context.Context, tickets []Ticket) error {
	if err := replaceByReadOnly(ctx, c.tx, cmp.Or(c.dialect.seal, "BEGIN")); err != nil {
		return failed("check token", tickets[0], err)
	}
	for _, ticket := range tickets {
		stored, err := c.readStored(ctx, ticket)
		if err != nil {
			return failed("check token", ticket, err)
		}
		if stored >= ticket.Token() {
			return nil
		}
	}
	return lateError(tickets[0], checkedTwice)
}

func (c *check) join(ctx context.Context, tickets []Ticket) error {
	tickets, err := c.sortTickets(tickets)
	if err != nil {
		return err
	}
	c.tickets = tickets
	if err := c.dialect.inspect(c, ctx); err != nil {
		return err
	}
	return c.raiseAll(ctx)
}

// sortTickets returns one ticket for each key. The order of the keys prevents a deadlock of two transactions.
func (f *Fence) sortTickets(tickets []Ticket) ([]Ticket, error) {
	byKey := func(a, b Ticket) int { return cmp.Compare(a.Key(), b.Key()) }
	tickets = slices.SortedFunc(slices.Values(tickets), byKey) // a copy, because CompactFunc clears elements
	for i, ticket := range tickets {
		if err := f.checkTicket(ticket); err != nil {
			return nil, err
		}
		conflicts := i > 0 && tickets[i-1].Key() == ticket.Key() && tickets[i-1].Token() != ticket.Token()
		if conflicts {
			return nil, fmt.Errorf("fence: the call has two tokens of one lock: key %q", ticket.Key())
		}
	}
	return slices.CompactFunc(tickets, func(a, b Ticket) bool { return a.Key() == b.Key() }), nil
}

// raiseAll stores the tokens. A stale one wins over an applied one, and both over a lost lock.
func (c *check) raiseAll(ctx context.Context) error {
	var applied, lost error
	for rest := c.tickets; len(rest) > 0; {
		store := c.dialect.store
		lost = cmp.Or(lost, findLost(c.tickets))
		if lost != nil {
			store = (*check).compare
		}
		done, err := store(c, ctx, rest)
		if err != nil && !errors.Is(err, ErrApplied) {
			return err
		}
		applied = cmp.Or(applied, err)
		rest = rest[done:]
	}
	return cmp.Or(applied, lost, findLost(c.tickets)) // the statements may have waited for longer than a lock has lasted
}

func findLost(tickets []Ticket) error {
	if i := slices.IndexFunc(tickets, isLost); i >= 0 {
		return lostError{tickets[i].Key(), tickets[i].Token()}
	}
	return nil
}

// explainRejection returns the error for a token that the database has not accepted.
func (c *check) explainRejection(ctx context.Context, ticket Ticket) error {
	stored, err := c.readStored(ctx, ticket)
	if err != nil {
		return failed("check token", ticket, err)
	}
	return rejection(ticket, stored)
}

// readStored returns the stored token without locking its row, or 0 if the key has none.
func (c *check) readStored(ctx context.Context, ticket Ticket) (uint64, error) {
	var text string
	err := c.tx.queryRow(ctx, c.dialect.stored, ticket.Key()).Scan(&text)
	if errors.Is(err, sql.ErrNoRows) { // that of pgx wraps it
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	return strconv.ParseUint(text, 10, 64)
}

// compare replaces the store once a lock is lost. It finds a stale or applied token, but waits for no other holder.
func (c *check) compare(ctx context.Context, tickets []Ticket) (done int, err error) {
	ctx, cancel := context.WithTimeout(ctx, lostReadTimeout)
	defer cancel()
	ticket := tickets[0]
	stored, err := c.readStored(ctx, ticket)
	if err != nil {
		return 0, failed("the lock has ended, and the stored token is unknown", ticket, err)
	}
	if isRejected := stored > ticket.Token() || stored == ticket.Token() && c.once; isRejected {
		return 1, rejection(ticket, stored)
	}
	return 1, nil
}

// isLost reports whether the library knows that the lock has ended.
func isLost(ticket Ticket) bool {
	t, ok := ticket.(interface{ Lost() bool })
	return ok && t.Lost()
}

func rejection(ticket Ticket, stored uint64) error {
	key, token := ticket.Key(), ticket.Token()
	if stored == token {
		return fmt.Errorf("fence: %w: key %q: a transaction with token %d was already committed",
			ErrApplied, key, token)
	}
	return fmt.Errorf("fence: %w: key %q, token %d: a newer holder has written with token %d",
		ErrStale, key, token, stored)
}

func failed(what string, ticket Ticket, err error) error {
	return fmt.Errorf("fence: %s: key %q, token %d: %w", what, ticket.Key(), ticket.Token(), err)
}

// lostError rejects a lock that has ended, although no newer holder has written yet.
type lostError struct {
	key   string
	token uint64
}

func (e lostError) Error() string {
	return fmt.Sprintf("fence: %s: key %q, token %d: the lock has expired or was released, so another holder may be "+
		"doing the work", client.ErrLost, e.key, e.token)
}

func (lostError) Unwrap() []error { return []error{ErrStale, client.ErrLost} }
