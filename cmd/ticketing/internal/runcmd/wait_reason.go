package runcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
)

// holderTimeout limits the request for a key's holders. If the lock is granted meanwhile, the command starts that much later at most.
const holderTimeout = time.Second

// waitReason says in one line why the run is still waiting: who holds the lock, or what to do about a missing server.
func (r *runner) waitReason(ctx context.Context, status client.WaitStatus) string {
	if status.Queued {
		return r.holderText(ctx, status.Reason)
	}
	noServer := r.flags.Client.UsesDefaultAddr(r.p) && errors.Is(r.dials.err(), syscall.ECONNREFUSED)
	if noServer && !r.p.OnTerminal() { // a terminal got this advice at the start
		return status.Reason + ". " + strings.ReplaceAll(lockcli.NoServerTodo(r.p), "\n", " ")
	}
	return status.Reason
}

// holderText names the holders of the key. It returns fallback if the server doesn't say in time.
func (r *runner) holderText(ctx context.Context, fallback string) string {
	ctx, cancel := context.WithTimeout(ctx, holderTimeout)
	defer cancel()
	for seen, err := range r.broker.Observe(ctx, r.key) {
		if err == nil {
			return describeHolders(seen)
		}
		break
	}
	return fallback
}

func describeHolders(seen client.Observation) string {
	if len(seen.Holders) == 0 {
		return "the key is cooling down"
	}
	oldest := seen.Holders[0]
	who := "a client without a name"
	if oldest.Name != "" {
		who = fmt.Sprintf("%q", oldest.Name)
	}
	if oldest.Note != "" {
		who += fmt.Sprintf(" (note %q)", oldest.Note)
	}
	if seen.Count > 1 {
		return fmt.Sprintf("%s and %d more hold the lock", who, seen.Count-1)
	}
	return who + " holds the lock"
}
