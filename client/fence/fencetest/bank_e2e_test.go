//go:build unix && e2e

package fencetest

import (
	"bufio"
	"cmp"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/fence"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testdb"
)

const (
	tellers   = 3
	accounts  = 4
	bankLease = time.Second
	// bankPause is how long a teller is stopped. Its lease expires meanwhile.
	bankPause = 2 * bankLease
	// pauseEvery is the number of transfers from one pause of the first teller to its next.
	pauseEvery = 5
)

// Processes transfer money between accounts under one lock of a real server. One is stopped (SIGSTOP) while it
// holds the lock. PAUSES sets how often, and SEED the transfers (make evidence).
func TestTimingPausedHoldersLoseMoneyOnlyWithoutTheFence(t *testing.T) {
	if number, err := strconv.ParseUint(os.Getenv("BANK_TELLER"), 10, 64); err == nil {
		runTeller(t, number)
		return
	}
	t.Parallel()
	dsn, addr := postgresDSN(testdb.PostgreSQL(t)), testcluster.Serve(t, "--data-dir", t.TempDir()).Addr
	db := open(t, "pgx", dsn)
	if err := fence.PostgreSQL(db).Migrate(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, mode := range []string{"with", "without"} {
		execute(t, db, fmt.Sprintf(`DROP TABLE IF EXISTS accounts, transfers;
			CREATE TABLE accounts AS SELECT generate_series(0, %d) AS id, 0 AS balance;
			CREATE TABLE transfers (source integer, target integer, amount integer)`, accounts-1))
		events := runTellers(t, "BANK_DSN="+dsn, "BANK_ADDR="+addr, "BANK_FENCE="+mode)
		var transfers, wrong int
		if err := db.QueryRowContext(t.Context(), `SELECT (SELECT count(*) FROM transfers), count(*) FROM accounts WHERE balance <>
			(SELECT sum(CASE id WHEN target THEN amount WHEN source THEN -amount ELSE 0 END) FROM transfers)`).Scan(&transfers, &wrong); err != nil {
			t.Fatal(err)
		}
		for what, n := range map[string]int{"transfers": transfers, "wrong balances": wrong, "pauses": events["paused"], "stale holders rejected": events["stale"]} {
			t.Logf("count: %d %s %s the fence", n, what, mode)
		}
		if fenced := mode == "with"; transfers != events["done"] || fenced != (wrong == 0) || fenced != (events["stale"] > 0) {
			t.Errorf("%s the fence: %d balances are wrong after %d transfers; the tellers reported %v", mode, wrong, transfers, events)
		}
	}
}

// runTellers runs the tellers until the first has finished, and counts the lines that they print.
func runTellers(t *testing.T, env ...string) map[string]int {
	var mu sync.Mutex
	var wg sync.WaitGroup
	events, finished := map[string]int{}, filepath.Join(t.TempDir(), "finished")
	for i := range tellers {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(append(os.Environ(), env...), "BANK_TELLER="+strconv.Itoa(i), "BANK_FINISHED="+finished)
		out, err := cmd.StdoutPipe()
		if err = errors.Join(err, cmd.Start()); err != nil {
			t.Fatal(err)
		}
		wg.Go(func() {
			for lines := bufio.NewScanner(out); lines.Scan(); {
				mu.Lock()
				events[lines.Text()]++
				mu.Unlock()
				if lines.Text() == "paused" {
					cmd.Process.Signal(syscall.SIGSTOP)
					time.Sleep(bankPause)
					cmd.Process.Signal(syscall.SIGCONT)
				}
			}
			if err := errors.Join(cmd.Wait(), os.WriteFile(finished, nil, 0o600)); err != nil {
				t.Errorf("teller %d: %v", i, err)
			}
		})
	}
	if wg.Wait(); t.Failed() {
		t.Fatalf("the tellers reported %v", events)
	}
	return events
}

// runTeller is the main function of a teller. The first one is paused before and in its transactions, in turn.
func runTeller(t *testing.T, number uint64) {
	seed, _ := strconv.ParseUint(os.Getenv("SEED"), 10, 64)
	pauses, _ := strconv.Atoi(os.Getenv("PAUSES"))
	random, db := rand.New(rand.NewPCG(seed, number)), open(t, "pgx", os.Getenv("BANK_DSN"))
	broker, err := client.Connect(os.Getenv("BANK_ADDR"))
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	resumed := make(chan os.Signal, 1)
	signal.Notify(resumed, syscall.SIGCONT)
	for i := 1; number > 0 || i <= cmp.Or(pauses, 4)*pauseEvery; i++ {
		if _, err := os.Stat(os.Getenv("BANK_FINISHED")); err == nil {
			return
		}
		pauseAt := func(turn int) {
			if number == 0 && i%(2*pauseEvery) == turn*pauseEvery {
				fmt.Println("paused")
				<-resumed
			}
		}
		held, err := broker.Acquire(t.Context(), "bank", time.Minute, bankLease, 0)
		if err != nil {
			t.Fatal(err)
		}
		pauseAt(0)
		work := func(tx *sql.Tx) error { return transfer(tx, random, func() { pauseAt(1) }) }
		if os.Getenv("BANK_FENCE") == "with" {
			err = fence.PostgreSQL(db).Once(t.Context(), held, work)
		} else {
			err = unfenced(db, work)
		}
		switch {
		case err == nil:
			fmt.Println("done")
		case errors.Is(err, fence.ErrStale):
			fmt.Println("stale")
		default:
			t.Fatal(err)
		}
		held.Close()
		time.Sleep(10 * time.Millisecond)
	}
}

func unfenced(db *sql.DB, work func(*sql.Tx) error) error {
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if err := work(tx); err != nil {
		return err
	}
	return tx.Commit()
}

// transfer reads two balances and writes them back changed. It is correct only under a lock.
func transfer(tx *sql.Tx, random *rand.Rand, afterReading func()) error {
	pair, amount := random.Perm(accounts), random.IntN(2001)-1000
	source, target := min(pair[0], pair[1]), max(pair[0], pair[1]) // one order, against deadlocks
	var from, to int
	if err := tx.QueryRow("SELECT a.balance, b.balance FROM accounts a, accounts b WHERE a.id = $1 AND b.id = $2", source, target).Scan(&from, &to); err != nil {
		return err
	}
	afterReading()
	_, errFrom := tx.Exec("UPDATE accounts SET balance = $2 WHERE id = $1", source, from-amount)
	_, errTo := tx.Exec("UPDATE accounts SET balance = $2 WHERE id = $1", target, to+amount)
	_, err := tx.Exec("INSERT INTO transfers VALUES ($1, $2, $3)", source, target, amount)
	return errors.Join(errFrom, errTo, err)
}
