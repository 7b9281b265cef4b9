//go:build unix && e2e

package fencetest

import (
	"context"
	"database/sql"
	"errors"
	"log"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/fence"
	"github.com/ticketing-io/ticketing/internal/test/testdb"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// These tests are for the statements in clients/fence-sql with which all libraries wait in PostgreSQL.

const (
	soon      = 50 * time.Millisecond // FrozenAfter, and so the length of a slice
	someTries = 8 * soon
)

// How a fence with other statements marks a holder, and ends a frozen one from a second connection.
const (
	releasedMark = `SELECT pg_try_advisory_xact_lock_shared(1953195520, hashtext($1)) AND
  pg_try_advisory_xact_lock_shared(1953195521, $2) AND pg_try_advisory_xact_lock_shared(1953195522, $3)`
	releasedEndFrozen = `WITH RECURSIVE waiter (pid) AS (
  SELECT $1::integer
), blockers (pid) AS (
  SELECT pid FROM waiter UNION SELECT unnest(pg_blocking_pids(pid)) FROM blockers
), marks AS (
  SELECT pid, array_agg(objid::bigint ORDER BY classid) AS mark FROM pg_locks
  WHERE locktype = 'advisory' AND objsubid = 2 AND classid BETWEEN 1953195520 AND 1953195522
  GROUP BY pid HAVING count(*) = 3
)
SELECT pg_terminate_backend(theirs.pid)
FROM blockers JOIN marks theirs USING (pid) JOIN pg_stat_activity USING (pid), waiter JOIN marks mine USING (pid)
WHERE theirs.mark[1] = mine.mark[1] AND theirs.mark < mine.mark
  AND wait_event_type = 'Client' AND extract(epoch FROM clock_timestamp() - state_change) >= $2::float8`
	plainUpsert = `INSERT INTO ticketing_fences VALUES ($1, 1) ON CONFLICT (lock_key) DO UPDATE SET token = 1`
)

// bigToken has the sign bit in both halves.
const bigToken uint64 = 0xF000_0000_F000_0000

func TestWaitsInPostgreSQL(t *testing.T) {
	dsn := postgresDSN(testdb.PostgreSQL(t))
	db := open(t, "pgx", dsn)
	execute(t, db, fence.PostgreSQLTable)
	execute(t, db, createRoles)
	t.Run("warnings", func(t *testing.T) { testObstacles(t, db, dsn) }) // alone, because it reads the standard logger
	for name, test := range map[string]func(*testing.T, *sql.DB, string){
		"pool of one":        testPoolOfOne,
		"late predecessor":   testLatePredecessor,
		"released successor": testReleasedSuccessor,
		"two predecessors":   testTwoPredecessors,
		"overlapping checks": testOverlappingChecks,
		"second key":         testFrozenAtSecondKey,
		"loss of other key":  testLossOfOtherKey,
		"other schema":       testOtherSchema,
		"timeouts":           testTimeouts,
		"deadlock":           testDeadlock,
		"short timeouts":     testShortTimeouts,
		"busy table":         testTimeoutOnBusyTable,
		"endless queue":      testEndlessQueue,
		"roles":              testRoles,
		"untrusted role":     testUntrustedRole,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, db, dsn)
		})
	}
}

// In these tests, a step must end before one of the check's time limits.
func TestTimingWaitsInPostgreSQL(t *testing.T) {
	t.Parallel()
	dsn := postgresDSN(testdb.PostgreSQL(t))
	db := open(t, "pgx", dsn)
	execute(t, db, fence.PostgreSQLTable)
	for name, test := range map[string]func(*testing.T, *sql.DB, string){
		"busy predecessor": testBusyPredecessor,
		"unmarked queue":   testUnmarkedQueue,
		"waiting blockers": testWaitingBlockers,
		"last slice":       testSliceAfterTakeover,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, db, dsn)
		})
	}
}

func impatient(db *sql.DB) *fence.Fence {
	f := fence.PostgreSQL(db)
	f.FrozenAfter = soon
	return f
}

func executeIn(t *testing.T, tx *sql.Tx, statement string, args ...any) {
	t.Helper()
	_, err := tx.Exec(statement, args...)
	if err != nil {
		t.Fatal(err)
	}
}

func markAsReleased(t *testing.T, tx *sql.Tx, holder ticket) {
	executeIn(t, tx, releasedMark, holder.Key(), int32(holder.Token()>>32), int32(holder.Token()))
}

// inBackground returns the channel for the result of a call, which gets a minute.
func inBackground(t *testing.T, call func(context.Context) error) <-chan error {
	result := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		result <- call(ctx)
	}()
	return result
}

func startOnce(t *testing.T, f *fence.Fence, holder ticket) <-chan error {
	return inBackground(t, func(ctx context.Context) error { return f.Once(ctx, holder, noWork) })
}

func wantTakeover(t *testing.T, successorErr, predecessorErr error) {
	t.Helper()
	if successorErr != nil || predecessorErr == nil {
		t.Errorf("successor: %v; predecessor: %v; want only the predecessor to fail", successorErr, predecessorErr)
	}
}

func sqlState(err error) string {
	failure, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return ""
	}
	return failure.Code
}

func testPoolOfOne(t *testing.T, db *sql.DB, dsn string) {
	small := open(t, "pgx", dsn)
	small.SetMaxOpenConns(1)
	for _, level := range allLevels {
		key := t.Name() + level.String()
		thaw := freeze(t, impatient(db), ticket{key, 1})
		f := impatient(small)
		f.Isolation = level
		wantTakeover(t, <-startOnce(t, f, ticket{key, 2}), thaw())
	}
}

// A blocker without a mark is left alone. It is ended once it shows the mark of a released library.
func testLatePredecessor(t *testing.T, db *sql.DB, _ string) {
	blocker := begin(t, db)
	executeIn(t, blocker, plainUpsert, t.Name())
	successor := startOnce(t, impatient(db), ticket{t.Name(), bigToken + 1})
	time.Sleep(someTries)

	markAsReleased(t, blocker, ticket{t.Name(), bigToken})
	wantTakeover(t, <-successor, blocker.Commit())
}

func testReleasedSuccessor(t *testing.T, db *sql.DB, _ string) {
	thaw := freeze(t, impatient(db), ticket{t.Name(), bigToken})
	successor := begin(t, db)
	markAsReleased(t, successor, ticket{t.Name(), bigToken + 1})
	var session int
	err := successor.QueryRow("SELECT pg_backend_pid()").Scan(&session)
	if err != nil {
		t.Fatal(err)
	}

	stored := inBackground(t, func(ctx context.Context) error {
		_, err := successor.ExecContext(ctx, plainUpsert, t.Name())
		return err
	})
	for err == nil && len(stored) == 0 {
		time.Sleep(soon)
		_, err = db.Exec(releasedEndFrozen, session, soon.Seconds())
	}
	wantTakeover(t, errors.Join(err, <-stored), thaw())
}

// A check of a released library waits behind the frozen holder, and its own process is frozen too.
// Both orders of the sessions are tried, because a search for only one predecessor could be lucky.
func testTwoPredecessors(t *testing.T, db *sql.DB, dsn string) {
	for first := range 2 {
		key := t.Name() + strconv.Itoa(first)
		pool := open(t, "pgx", dsn)
		sessions := []*sql.Tx{begin(t, pool), begin(t, pool)}
		frozen, blocked := sessions[first], sessions[1-first]
		executeIn(t, frozen, plainUpsert, key)
		markAsReleased(t, blocked, ticket{key, 2})
		executeIn(t, blocked, "LOCK ticketing_fences IN ROW EXCLUSIVE MODE") // its upsert may start late
		stored := inBackground(t, func(ctx context.Context) error {
			_, err := blocked.ExecContext(ctx, plainUpsert, key)
			return err
		})
		markAsReleased(t, frozen, ticket{key, 1})

		successorErr := <-startOnce(t, impatient(db), ticket{key, 3})
		wantTakeover(t, successorErr, frozen.Commit())
		<-stored
	}
}

// intruder is a ticket that runs another check of the same transaction while its own one waits.
type intruder struct {
	ticket
	intrude func()
}

func (i intruder) Lost() bool {
	i.intrude()
	return false
}

// A check must not take the outcome of another one, which shares its transaction, for its own.
func testOverlappingChecks(t *testing.T, db *sql.DB, _ string) {
	f := impatient(db)
	executeIn(t, begin(t, db), plainUpsert, t.Name())
	tx := begin(t, db)
	intrude := func() {
		var outcome sql.NullString
		err := tx.QueryRow("SELECT current_setting('ticketing.outcome', true)").Scan(&outcome)
		if err == nil && outcome.String == "waiting" {
			t.Log("the other check:", f.Protect(t.Context(), fence.SQL(tx), ticket{t.Name() + "/free", 1}))
		}
	}

	err := f.Protect(t.Context(), fence.SQL(tx), intruder{ticket{t.Name(), 2}, intrude})
	if err == nil || tx.Commit() == nil {
		t.Errorf("the transaction has passed without the row of its key: check returned %v", err)
	}
}

// The successor sees the predecessor's current activity, although PostgreSQL caches that in a transaction.
func testBusyPredecessor(t *testing.T, db *sql.DB, _ string) {
	f := fence.PostgreSQL(db)
	f.FrozenAfter = 2 * time.Second
	predecessor := begin(t, db)
	err := f.Protect(t.Context(), fence.SQL(predecessor), ticket{t.Name(), 1})
	if err != nil {
		t.Fatal(err)
	}

	successor := startOnce(t, f, ticket{t.Name(), 2})
	time.Sleep(700 * time.Millisecond) // idle during the successor's first look
	executeIn(t, predecessor, "SELECT pg_sleep(2.5)")
	err = errors.Join(predecessor.Commit(), <-successor)
	if err != nil {
		t.Error(err)
	}
}

func testFrozenAtSecondKey(t *testing.T, db *sql.DB, _ string) {
	first, second := t.Name()+"/a", t.Name()+"/b"
	thaw := freeze(t, impatient(db), ticket{second, 1})
	tx := begin(t, db)
	successor := inBackground(t, func(ctx context.Context) error {
		return impatient(db).Protect(ctx, fence.SQL(tx), ticket{first, 2}, ticket{second, 2})
	})
	wantTakeover(t, <-successor, thaw())
}

// The loss of any lock of a check ends its wait, also the loss of one whose key is still to come.
func testLossOfOtherKey(t *testing.T, db *sql.DB, _ string) {
	first := ticket{t.Name() + "/a", 2}
	second := losingTicket{ticket{t.Name() + "/b", 2}, new(atomic.Bool)}
	executeIn(t, begin(t, db), plainUpsert, first.Key())
	tx := begin(t, db)
	checked := inBackground(t, func(ctx context.Context) error {
		return impatient(db).Protect(ctx, fence.SQL(tx), first, second)
	})
	time.Sleep(someTries)

	second.lost.Store(true)
	err := <-checked
	if !errors.Is(err, client.ErrLost) {
		t.Errorf("got %v, want ErrLost", err)
	}
}

// The table of another schema may belong to another lock service, whose tokens say nothing about ours.
func testOtherSchema(t *testing.T, db *sql.DB, dsn string) {
	_, err := db.Exec("CREATE SCHEMA tenant")
	tenant := impatient(open(t, "pgx", dsn+"&search_path=tenant"))
	err = errors.Join(err, tenant.Migrate(t.Context()))
	if err != nil {
		t.Fatal(err)
	}
	bystander := freeze(t, tenant, ticket{t.Name(), 1})

	blocker := begin(t, db)
	executeIn(t, blocker, plainUpsert, t.Name())
	successor := startOnce(t, impatient(db), ticket{t.Name(), 2})
	time.Sleep(someTries)
	err = errors.Join(blocker.Rollback(), <-successor, bystander())
	if err != nil {
		t.Error(err)
	}
}

// The shorter of the caller's timeouts ends the wait, not before its time, and with its usual SQLSTATE.
func testTimeouts(t *testing.T, db *sql.DB, dsn string) {
	const timeout = 300 * time.Millisecond
	executeIn(t, begin(t, db), plainUpsert, t.Name())
	for settings, want := range map[string]string{
		"&lock_timeout=300":                        "55P03",
		"&lock_timeout=300&statement_timeout=1min": "55P03",
		"&statement_timeout=300":                   "57014",
		"&statement_timeout=300&lock_timeout=1d":   "57014",
	} {
		start := time.Now()
		err := <-startOnce(t, impatient(open(t, "pgx", dsn+settings)), ticket{t.Name(), 2})
		waited := time.Since(start)
		if sqlState(err) != want || waited < timeout {
			t.Errorf("%s: got %v after %v, want SQLSTATE %s", settings, err, waited, want)
		}
	}
}

// A successor ends a frozen holder although each of its attempts has little time, also if only its driver knows that.
func testShortTimeouts(t *testing.T, db *sql.DB, dsn string) {
	for settings, deadline := range map[string]time.Duration{
		"&lock_timeout=20":       time.Minute,
		"&statement_timeout=100": time.Minute,
		"":                       450 * time.Millisecond,
	} {
		key := t.Name() + settings
		thaw := freeze(t, impatient(db), ticket{key, 1})
		f := fence.PostgreSQL(open(t, "pgx", dsn+settings))
		f.FrozenAfter = 500 * time.Millisecond
		time.Sleep(f.FrozenAfter)

		// The attempt that ends the holder may time out before that session has rolled back.
		testenv.AwaitNoError(t, testenv.Patience, func() error {
			ctx, cancel := context.WithTimeout(t.Context(), deadline)
			defer cancel()
			return f.OneOfMany(ctx, ticket{key, 2}, noWork)
		})
		if thaw() == nil {
			t.Errorf("%q: the frozen holder has committed", settings)
		}
	}
}

// ownTable returns the data source name of a new fence table, which the other tests don't use.
func ownTable(t *testing.T, db *sql.DB, dsn, schema string) string {
	execute(t, db, "CREATE SCHEMA "+schema)
	dsn += "&search_path=" + schema
	execute(t, open(t, "pgx", dsn), fence.PostgreSQLTable)
	return dsn
}

// lock_timeout starts again with each blocker, also if these have no mark and roll back.
func testUnmarkedQueue(t *testing.T, db *sql.DB, dsn string) {
	f := fence.PostgreSQL(open(t, "pgx", ownTable(t, db, dsn, "queue")+"&lock_timeout=2500"))
	f.FrozenAfter = -1
	f.Isolation = sql.LevelSerializable
	errUndo := errors.New("roll back")
	work := func(*sql.Tx) error {
		time.Sleep(700 * time.Millisecond)
		return errUndo
	}

	var results []<-chan error
	for range 6 {
		results = append(results, inBackground(t, func(ctx context.Context) error { return f.OneOfMany(ctx, ticket{t.Name(), 1}, work) }))
	}
	for _, result := range results {
		err := <-result
		if !errors.Is(err, errUndo) {
			t.Errorf("the work didn't start: %v", err)
		}
	}
}

// The transactions of other keys don't postpone lock_timeout, whichever way the blocker has locked the row.
func testTimeoutOnBusyTable(t *testing.T, db *sql.DB, dsn string) {
	dsn = ownTable(t, db, dsn, "busy")
	busy := open(t, "pgx", dsn)
	for _, block := range []string{plainUpsert, "SELECT FROM ticketing_fences WHERE lock_key = $1 FOR UPDATE"} {
		key := t.Name() + strconv.Itoa(len(block))
		_, err := busy.Exec(plainUpsert, key)
		if err != nil {
			t.Fatal(err)
		}
		executeIn(t, begin(t, busy), block, key)

		waiter := startOnce(t, impatient(open(t, "pgx", dsn+"&lock_timeout=400")), ticket{key, 2})
		thawPrevious := func() error { return nil }
		for i := 0; len(waiter) == 0; i++ {
			thaw := freeze(t, impatient(busy), ticket{key + "/" + strconv.Itoa(i), 1})
			err = errors.Join(err, thawPrevious())
			thawPrevious = thaw
			time.Sleep(soon)
		}
		err = errors.Join(err, thawPrevious())
		waiterErr := <-waiter
		if sqlState(waiterErr) != "55P03" || err != nil {
			t.Errorf("%s: got %v, want a lock timeout; the other keys: %v", block, waiterErr, err)
		}
	}
}

// queueUp starts transactions of one holder that all run work, and returns their errors.
func queueUp(t *testing.T, f *fence.Fence, count int, work func(*sql.Tx) error) (err error) {
	var results []<-chan error
	for range count {
		results = append(results, inBackground(t, func(ctx context.Context) error { return f.OneOfMany(ctx, ticket{t.Name(), 1}, work) }))
	}
	for _, result := range results {
		err = errors.Join(err, <-result)
	}
	return err
}

// lock_timeout starts again with each blocker, also if these wait for a row of the application, and another key has an older transaction.
func testWaitingBlockers(t *testing.T, db *sql.DB, dsn string) {
	dsn = ownTable(t, db, dsn, "waiting")
	other := open(t, "pgx", dsn)
	execute(t, other, "CREATE TABLE stock AS SELECT 1 AS amount")
	freeze(t, impatient(other), ticket{t.Name() + "/other", 1})

	err := queueUp(t, fence.PostgreSQL(open(t, "pgx", dsn+"&lock_timeout=2500")), 6, func(tx *sql.Tx) error {
		rival, err := other.Begin()
		if err != nil {
			return err
		}
		_, rivalErr := rival.Exec("UPDATE stock SET amount = 2")
		time.AfterFunc(700*time.Millisecond, func() { rival.Rollback() })
		_, err = tx.Exec("UPDATE stock SET amount = 3")
		return errors.Join(rivalErr, err)
	})
	if err != nil {
		t.Error(err)
	}
}

// statement_timeout limits the whole wait, although no single blocker lasts that long.
func testEndlessQueue(t *testing.T, db *sql.DB, dsn string) {
	f := fence.PostgreSQL(open(t, "pgx", ownTable(t, db, dsn, "endless")+"&statement_timeout=2000"))
	err := queueUp(t, f, 6, func(*sql.Tx) error {
		time.Sleep(800 * time.Millisecond)
		return nil
	})
	if sqlState(err) != "57014" {
		t.Errorf("got %v, want a statement timeout", err)
	}
}

// A check whose time is up when it ends a frozen holder gets one more slice. It looks at the holder after 100, 600 and
// 1100 ms, and only the last look finds it frozen.
func testSliceAfterTakeover(t *testing.T, db *sql.DB, dsn string) {
	f := fence.PostgreSQL(open(t, "pgx", dsn+"&lock_timeout=1100"))
	f.FrozenAfter = time.Second
	thaw := freeze(t, impatient(db), ticket{t.Name(), 1})
	wantTakeover(t, <-startOnce(t, f, ticket{t.Name(), 2}), thaw())
}

// A check that is part of a deadlock fails, although its usual slices are too short to find one.
func testDeadlock(t *testing.T, db *sql.DB, _ string) {
	const otherLock = "SELECT pg_advisory_xact_lock(hashtext($1))"
	f, holder := impatient(db), ticket{t.Name(), 1}
	earlier, later := begin(t, db), begin(t, db)
	err := f.Protect(t.Context(), fence.SQL(earlier), holder)
	if err != nil {
		t.Fatal(err)
	}
	executeIn(t, earlier, "SET LOCAL deadlock_timeout = '1h'") // so only the check can find it
	executeIn(t, later, otherLock, t.Name())

	first := inBackground(t, func(ctx context.Context) error {
		_, err := earlier.ExecContext(ctx, otherLock, t.Name())
		return err
	})
	second := inBackground(t, func(ctx context.Context) error { return f.Protect(ctx, fence.SQL(later), holder) })
	err = errors.Join(<-first, <-second)
	if sqlState(err) != "40P01" {
		t.Errorf("got %v, want a deadlock", err)
	}
}

// logLines is the output of a logger.
type logLines chan string

func (lines logLines) Write(line []byte) (int, error) {
	lines <- string(line)
	return len(line), nil
}

// A check that can't end its blocker says why, and passes when the blocker has ended.
func testObstacles(t *testing.T, db *sql.DB, dsn string) {
	_, err := db.Exec(`CREATE ROLE blind LOGIN; CREATE ROLE observer LOGIN IN ROLE pg_read_all_stats;
		GRANT ALL ON ticketing_fences TO blind, observer`)
	if err != nil {
		t.Fatal(err)
	}
	logged := make(logLines, 16)
	log.SetOutput(logged)
	defer log.SetOutput(os.Stderr)

	unmarked := fence.PostgreSQL(db)
	unmarked.FrozenAfter = -1
	for _, c := range []struct {
		role   string
		holder *fence.Fence
		want   string
	}{
		{"postgres", unmarked, "has no mark"},
		{"blind", impatient(db), "grant it pg_read_all_stats"},
		{"observer", impatient(db), "terminate"},
	} {
		key := t.Name() + c.role
		thaw := freeze(t, c.holder, ticket{key, 1})
		successor := startOnce(t, impatient(open(t, "pgx", dsn+"&user="+c.role)), ticket{key, 2})
		var line string
		select {
		case line = <-logged:
		case err := <-successor:
			t.Fatalf("%s: the check ended without a warning: %v", c.role, err)
		}
		err := errors.Join(thaw(), <-successor)
		if err != nil || !strings.Contains(line, c.want) {
			t.Errorf("%s: logged %q, want %q; error: %v", c.role, line, c.want, err)
		}
	}
}
