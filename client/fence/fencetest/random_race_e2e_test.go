//go:build unix && e2e

package fencetest

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client/fence"
	"github.com/ticketing-io/ticketing/internal/test/testdb"
)

const (
	raceKeys     = 3
	raceWorkers  = 6
	raceAttempts = 60 // of each worker
)

// The ways in which an attempt of the race ends.
const (
	endCommitted  = "committed"
	endRolledBack = "rolled back"
	endStale      = "stale"
	endApplied    = "applied"
	endLate       = "late"
	endConflict   = "serialization failure"
	endTimeout    = "lock timeout"
	endBroken     = "session ended"
)

var errRolledBack = errors.New("the holder has rolled back")

// attempt is one transaction of the race.
type attempt struct {
	key       int
	holder    ticket
	level     sql.IsolationLevel
	isOnce    bool
	setsRole  bool
	isHasty   bool // it has a short lock_timeout
	rollsBack bool
	pauseAt   int // the step before which the holder freezes for a while, if it has such a step

	err       error
	paidToken uint64 // the greatest token among the key's payments, just after the attempt
	// mayBeEnded: the lock of this or the connection's previous transaction had passed on. The signal that ends a frozen
	// session can arrive just after its holder has woken up and begun the next transaction.
	mayBeEnded bool
}

// ending names the way in which the attempt has ended, or returns the text of an unexpected error.
func (a attempt) ending() string {
	for target, name := range map[error]string{
		nil: endCommitted, errRolledBack: endRolledBack, fence.ErrStale: endStale, fence.ErrApplied: endApplied, fence.ErrLate: endLate,
	} {
		if errors.Is(a.err, target) {
			return name
		}
	}
	// The driver reports an ended session as 57P01 or as a broken connection.
	byState := map[string]string{"40001": endConflict, "55P03": endTimeout, "57P01": endBroken, "": endBroken}
	return cmp.Or(byState[sqlState(a.err)], a.err.Error())
}

// race lets the holders of a few keys pay.
type race struct {
	latest [raceKeys]atomic.Uint64 // the token of each key's current holder
}

// In a random race, no stale write commits, no current holder loses its session,
// and the fence refuses no correct check. SEED repeats the choices, but not the timing.
func TestRandomRaceOfHolders(t *testing.T) {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("SEED"), fmt.Sprint(rand.Uint32())), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("SEED=%d", seed)
	r := &race{}
	dsn := postgresDSN(testdb.PostgreSQL(t))
	db := open(t, "pgx", dsn)
	execute(t, db, fence.PostgreSQLTable)
	createPayments(t, db)
	execute(t, db, createRoles+"; GRANT ALL ON payments TO app, restricted; DROP INDEX payments_job")

	// The bystander is idle throughout, with the smallest token, and keeps the predicate locks of the others alive.
	serializable := impatient(open(t, "pgx", dsn+"&user=app"))
	serializable.Isolation = sql.LevelSerializable
	bystander := freeze(t, serializable, ticket{"bystander", 1})

	var workers sync.WaitGroup
	histories := make([][]attempt, raceWorkers)
	for i := range histories {
		session := open(t, "pgx", dsn+"&user=app")
		workers.Go(func() { histories[i] = r.work(t, db, session, rand.New(rand.NewPCG(seed, uint64(i)))) })
	}
	workers.Wait()

	err = bystander()
	if err != nil {
		t.Errorf("the idle holder of another key: %v", err)
	}
	judgeRace(t, db, slices.Concat(histories...))
}

// work makes the attempts of one session, and looks at their effects through db.
func (r *race) work(t *testing.T, db, session *sql.DB, random *rand.Rand) (history []attempt) {
	wasReplaced := false
	for range raceAttempts {
		a := r.choose(random)
		a.err = r.run(t.Context(), session, a)
		err := db.QueryRow("SELECT coalesce(max(token), 0) FROM payments WHERE job = $1", a.holder.key).Scan(&a.paidToken)
		if err != nil {
			t.Error(err)
		}
		isReplaced := a.holder.token < r.latest[a.key].Load()
		a.mayBeEnded = isReplaced || wasReplaced
		wasReplaced = isReplaced
		history = append(history, a)
	}
	return history
}

// choose returns an attempt of a new holder, of the current one, or of an earlier one.
func (r *race) choose(random *rand.Rand) attempt {
	oneIn := func(n int) bool { return random.IntN(n) == 0 }
	a := attempt{
		key: random.IntN(raceKeys), level: allLevels[random.IntN(len(allLevels))], pauseAt: random.IntN(30),
		isOnce: oneIn(3), setsRole: oneIn(3), isHasty: oneIn(8), rollsBack: oneIn(8),
	}
	if oneIn(2) {
		r.latest[a.key].Add(1)
	}
	r.latest[a.key].CompareAndSwap(0, 1)
	token := r.latest[a.key].Load()
	if oneIn(5) {
		token = max(token-1, 1)
	}
	a.holder = ticket{raceKey(a.key), token}
	return a
}

func raceKey(index int) string { return "job-" + strconv.Itoa(index) }

func (r *race) run(ctx context.Context, session *sql.DB, a attempt) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	tx, err := session.BeginTx(ctx, &sql.TxOptions{Isolation: a.level})
	if err != nil {
		return err
	}
	defer tx.Rollback()

	steps := 0
	step := func() {
		if steps == a.pauseAt {
			time.Sleep(4 * soon)
		}
		steps++
	}
	step()
	err = r.check(ctx, session, tx, a)
	if err != nil {
		return err
	}
	err = pay(ctx, tx, a.holder, step)
	if err != nil {
		return err
	}
	if a.rollsBack {
		return errRolledBack
	}
	return tx.Commit()
}

func (r *race) check(ctx context.Context, session *sql.DB, tx *sql.Tx, a attempt) error {
	settings := "SET LOCAL lock_timeout = 0"
	if a.isHasty {
		settings = "SET LOCAL lock_timeout = 20"
	}
	if a.setsRole {
		settings += "; SET LOCAL ROLE restricted"
	}
	_, err := tx.ExecContext(ctx, settings)
	switch {
	case err != nil:
		return err
	case a.isOnce:
		return impatient(session).ProtectOnce(ctx, fence.SQL(tx), a.holder)
	default:
		return impatient(session).Protect(ctx, fence.SQL(tx), a.holder)
	}
}

// judgeRace checks the payments, and that each refusal had its reason.
func judgeRace(t *testing.T, db *sql.DB, history []attempt) {
	endings := map[string]int{}
	for _, a := range history {
		endings[a.ending()]++
		if !a.isJustified() {
			t.Errorf("%s without a reason: %v; %+v", a.ending(), a.err, a)
		}
	}
	t.Log(endings)
	for _, name := range []string{endCommitted, endStale, endApplied, endConflict, endBroken} {
		if endings[name] == 0 {
			t.Errorf("the race was too tame: no attempt has ended as %q", name)
		}
	}

	payments := 0
	for key := range raceKeys {
		count, problem := checkPayments(t, db, raceKey(key))
		payments += count
		if problem != nil {
			t.Errorf("%s: %v", raceKey(key), problem)
		}
	}
	mostPayments := endings[endCommitted] + endings[endBroken] // a session can end just after its commit
	if payments < endings[endCommitted] || payments > mostPayments {
		t.Errorf("got %d payments, want %d to %d", payments, endings[endCommitted], mostPayments)
	}
}

// isJustified reports whether the attempt may end as it did. No check of the race is late.
func (a attempt) isJustified() bool {
	switch a.ending() {
	case endCommitted, endRolledBack:
		return true
	case endStale:
		return a.paidToken > a.holder.token
	case endApplied:
		return a.isOnce && a.paidToken >= a.holder.token
	case endConflict:
		return a.level >= sql.LevelRepeatableRead
	case endTimeout:
		return a.isHasty
	case endBroken:
		return a.mayBeEnded && !errors.Is(a.err, context.DeadlineExceeded)
	}
	return false
}
