package fence

import (
	"database/sql"
	"errors"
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
	if !errors.Is(err, ErrSingleProcess) || !strings.Contains(err.Error(), "without --in-memory") {
		t.Errorf("token of a single process: got %v", err)
	}
	if err := f.OneOfMany(t.Context(), ticket{0, client.DomainCluster}, work); err == nil {
		t.Error("token 0 was accepted")
	}
}
