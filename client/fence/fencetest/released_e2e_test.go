//go:build unix && e2e

package fencetest

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/client/fence"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

// releasedFence is the PostgreSQL fence of version 0.5.0. It maps the names of that version's statements to their SQL.
type releasedFence map[string]string

// readReleasedFence reads the statements from the git history.
func readReleasedFence(t *testing.T) releasedFence {
	text, err := os.ReadFile(released.Part(t, released.V0_5, "clients/fence-sql/postgresql.sql"))
	if err != nil {
		t.Fatal(err)
	}
	placeholders := strings.NewReplacer("{key}", "$1", "{token}", "$2", "{once}", "$3", "{frozen_ms}", "$4")
	statements := releasedFence{}
	for _, block := range regexp.MustCompile(`(?ms)^-- (\w+): .*?;\n(?:\n|\z)`).FindAllStringSubmatch(string(text), -1) {
		statements[block[1]] = placeholders.Replace(block[0])
	}
	return statements
}

// check follows the protocol in clients/fence-sql/README.md of version 0.5.0. After an error, the caller must roll back.
// Like that version's Once and OneOfMany, it doesn't ask whether it is late. Its wrong answer at SERIALIZABLE would keep
// most of its transactions out of the race.
func (f releasedFence) check(ctx context.Context, tx *sql.Tx, holder ticket, isOnce bool) error {
	arguments := []any{holder.key, fmt.Sprint(holder.token), strconv.FormatBool(isOnce), fmt.Sprint(soon.Milliseconds())}
	_, err := tx.ExecContext(ctx, f["prepare_store"], arguments...)
	for err == nil {
		var outcome string
		outcome, err = f.tryStore(ctx, tx)
		switch outcome {
		case "accepted":
			return nil
		case "rejected":
			return f.rejection(ctx, tx, holder)
		case "waiting":
			_, err = tx.ExecContext(ctx, f["prepare_retry"])
		}
	}
	return err
}

func (f releasedFence) tryStore(ctx context.Context, tx *sql.Tx) (outcome string, err error) {
	_, err = tx.ExecContext(ctx, f["try_store"])
	if err != nil {
		return "", err
	}
	err = tx.QueryRowContext(ctx, f["store_outcome"]).Scan(&outcome, new(string))
	return outcome, err
}

func (f releasedFence) rejection(ctx context.Context, tx *sql.Tx, holder ticket) error {
	var stored uint64
	err := tx.QueryRowContext(ctx, f["result"], holder.key).Scan(&stored)
	if err != nil {
		return err
	}
	if stored == holder.token {
		return fence.ErrApplied
	}
	return fence.ErrStale
}
