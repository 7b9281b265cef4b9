package fence

import (
	"database/sql"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/client"
)

type ticket struct {
	token  uint64
	domain client.Domain
}

func (t ticket) Key() string           { return "order-42" }
func (t ticket) Token() uint64         { return t.token }
func (t ticket) Domain() client.Domain { return t.domain }

var _ Ticket = (*client.Ticket)(nil)

func TestInvalidTicketsAreRejectedBeforeTransaction(t *testing.T) {
	f := PostgreSQL(nil)
	work := func(*sql.Tx) error { return nil }
	err := f.Once(t.Context(), ticket{7, client.DomainSingleProcess}, work)
	if !errors.Is(err, ErrSingleProcess) || !strings.Contains(err.Error(), "ticketing serve --data-dir DIR") {
		t.Errorf("token of a single process: got %v", err)
	}
	if err := f.OneOfMany(t.Context(), ticket{0, client.DomainCluster}, work); err == nil {
		t.Error("token 0 was accepted")
	}
}

// Programs in other languages copy the statements from the documentation.
func TestDocumentationContainsStatements(t *testing.T) {
	text, err := os.ReadFile("../../docs/fencing.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, statement := range []string{PostgreSQLTable, postgreSQL.once, MySQLTable, mySQL.once} {
		if !strings.Contains(string(text), "```sql\n"+statement+"\n```") {
			t.Errorf("docs/fencing.md does not contain\n%s", statement)
		}
	}
}

func TestRustLibraryMarksHoldersTheSameWay(t *testing.T) {
	text, err := os.ReadFile("../../clients/rust/src/fence/frozen.rs")
	if err != nil {
		t.Fatal(err)
	}
	for _, statement := range []string{markHolder, endFrozen, limitIdle} {
		if !strings.Contains(string(text), statement) {
			t.Errorf("frozen.rs does not contain\n%s", statement)
		}
	}
}
