//go:build unix && e2e

package fencetest

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/ticketing-io/ticketing/client/fence"
)

// createRoles creates two logins without special rights, and two roles to which they can switch.
// Only janitor may see and end the sessions of other logins.
const createRoles = `CREATE ROLE restricted; CREATE ROLE janitor IN ROLE pg_read_all_stats, pg_signal_backend;
	CREATE ROLE app LOGIN NOINHERIT IN ROLE restricted, janitor; CREATE ROLE stranger LOGIN;
	GRANT ALL ON ticketing_fences TO restricted, janitor, app, stranger`

// sessionState returns the role and the settings that a check changes for a while.
func sessionState(t *testing.T, queryRow func(string, ...any) *sql.Row) (state string) {
	t.Helper()
	err := queryRow(`SELECT concat_ws(' ', session_user, current_user, current_setting('role'), current_setting('search_path'),
		current_setting('lock_timeout'), current_setting('statement_timeout'))`).Scan(&state)
	if err != nil {
		t.Fatal(err)
	}
	return state
}

// A check ends a frozen holder if its current role or its login role may do so, and otherwise leaves it alone.
// The role and the settings are unchanged after the check, and after the end of its transaction.
func testRoles(t *testing.T, _ *sql.DB, dsn string) {
	for _, c := range []struct {
		name, holder           string
		inSession, transaction string // the successor's statements before its transaction, and in it
		isEnded                bool
	}{
		{"local role", "app", "SET lock_timeout = 50000", "SET LOCAL ROLE restricted", true},
		{"session role", "app", "SET ROLE restricted", "SET LOCAL search_path = public", true},
		{"both roles", "app", "SET ROLE janitor", "SET LOCAL ROLE restricted", true},
		{"rights of the current role", "stranger", "SET lock_timeout = 50000", "SET LOCAL ROLE janitor", true},
		{"no rights", "stranger", "SET ROLE restricted", "SET LOCAL lock_timeout = 300", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			thaw := freeze(t, impatient(open(t, "pgx", dsn+"&user="+c.holder)), ticket{t.Name(), 1})
			session := open(t, "pgx", dsn+"&user=app")
			session.SetMaxOpenConns(1)
			execute(t, session, c.inSession)
			outside := sessionState(t, session.QueryRow)
			tx := begin(t, session)
			executeIn(t, tx, c.transaction)
			inside := sessionState(t, tx.QueryRow)

			err := <-inBackground(t, func(ctx context.Context) error {
				return impatient(session).Protect(ctx, fence.SQL(tx), ticket{t.Name(), 2})
			})
			if c.isEnded {
				wantTakeover(t, err, thaw())
				wantState(t, sessionState(t, tx.QueryRow), inside)
				err = tx.Commit()
			} else {
				wantAdvice(t, err, "the role app cannot see")
				err = thaw()
			}
			if err != nil {
				t.Fatal(err)
			}
			wantState(t, sessionState(t, session.QueryRow), outside)
		})
	}
}

func wantState(t *testing.T, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("the session has %q, want %q", got, want)
	}
}

func wantAdvice(t *testing.T, err error, want string) {
	t.Helper()
	failure, ok := errors.AsType[*pgconn.PgError](err)
	if !ok || !strings.Contains(failure.Detail, want) {
		t.Errorf("got %#v, want an error of PostgreSQL with the detail %q", err, want)
	}
}

// The login role doesn't use a view that the restricted role has put in front of one of PostgreSQL's own.
func testUntrustedRole(t *testing.T, db *sql.DB, dsn string) {
	thaw := freeze(t, impatient(db), ticket{t.Name(), 1})
	session := open(t, "pgx", dsn)
	session.SetMaxOpenConns(1)
	execute(t, session, `SET ROLE restricted; CREATE TEMP VIEW pg_stat_activity AS
		SELECT pid, state_change, wait_event_type FROM pg_catalog.pg_stat_activity WHERE current_user::text::integer = 0`)
	wantTakeover(t, <-startOnce(t, impatient(session), ticket{t.Name(), 2}), thaw())
}
