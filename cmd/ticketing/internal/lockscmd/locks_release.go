package lockscmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/core/wire"
)

// releaseWait bounds the wait for holders. After a failover, a holder may renew the longest lease once more.
const releaseWait = 2*wire.MaxLease*time.Second + failoverWait

func newLocksRelease(p *cli.Program) *cobra.Command {
	var (
		token string
		now   bool
	)
	cmd := &cobra.Command{
		Use:   "release KEY --token N",
		Short: "Release a lock by force",
		Args:  cli.ExactArgs("KEY"),
	}
	cli.TextVar(cmd.Flags(), &token, "token", "N", "the holder's fencing token, as shown by \"ticketing locks show\"")
	cmd.Flags().BoolVar(&now, "now", false, "free the lock at once, even though its holder may still be working")
	reason := admincli.ReasonFlag(cmd)
	return admincli.Command(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		key := c.Args[0]
		if token == "" {
			return cli.UsageFault(cmd, errors.New("missing --token. To see it: "+view.CommandFor("locks show", key)))
		}
		if _, err := lockcli.ParseToken(token); err != nil {
			err = fmt.Errorf("invalid --token %q: use the number that \"ticketing locks show\" prints", token)
			return cli.UsageFault(cmd, err)
		}
		r := newForcedRelease(c, "force-release", admincli.Fields{"key": key, "token": token, "reason": reason()}, now)
		if err := r.releaseOne(ctx); err != nil {
			return err
		}
		text := fmt.Sprintf(`released "%s", token %s`, cli.Printable(key), cli.Printable(token))
		return c.Show(map[string]any{"done": true, "key": key, "token": token}, text)
	})
}

// forcedRelease repeats an admin's release until the locks are free. Each request waits only for a few seconds, and
// a new leader knows nothing of the earlier ones.
type forcedRelease struct {
	call   *admincli.Call
	action string
	fields admincli.Fields
	now    bool

	repeater
	deadline time.Time
	hasBegun bool // a leader has said that it waits for holders
}

func newForcedRelease(c *admincli.Call, action string, fields admincli.Fields, now bool) *forcedRelease {
	return &forcedRelease{call: c, action: action, fields: fields, now: now, deadline: time.Now().Add(releaseWait)}
}

func (r *forcedRelease) releaseOne(ctx context.Context) error {
	for {
		err := r.ask(ctx, new(json.RawMessage))
		p, isProblem := errors.AsType[*answer.Problem](err)
		switch {
		case isProblem && p.Code == answer.StillHeld:
			err = r.noteWait("the holder", p.Left)
			if err != nil {
				return err
			}
		case isProblem && p.Code == answer.StaleToken && r.hasBegun: // it has ended between two requests
			return nil
		case isProblem && p.Code == answer.StaleToken && r.lostAnswer != nil:
			// A token with a typo gets the same answer, so show what has become of the key.
			fmt.Fprintln(r.call.Cmd.ErrOrStderr(), "the first request got no answer, and now", cli.Printable(p.Message))
			return nil
		default:
			return r.explain(err)
		}
	}
}

// noteWait shows for how many more milliseconds holders may keep their locks. It fails after releaseWait.
func (r *forcedRelease) noteWait(who string, left int64) error {
	advice := ""
	if !r.hasBegun {
		advice = "\nIf the work has certainly stopped, you can release at once with --now."
	}
	r.hasBegun, r.heardAt = true, time.Now()
	if r.heardAt.After(r.deadline) {
		return r.explain(fmt.Errorf("still waiting for %s after %s", who, releaseWait))
	}
	rounded := (time.Duration(left)*time.Millisecond + time.Second).Truncate(time.Second)
	fmt.Fprintf(r.call.Cmd.ErrOrStderr(), "renewals are refused; waiting up to %s for %s to stop%s\n",
		rounded, who, advice)
	return nil
}

// explain keeps an error from claiming that nothing was changed.
func (r *forcedRelease) explain(err error) error {
	switch {
	case err != nil && r.hasBegun:
		return cli.NewFault(exitcode.Indeterminate, err,
			"The release has begun, and goes on unless the leader changes or the server restarts.",
			"Repeat the command to wait for its end.")
	case err != nil && r.lostAnswer != nil:
		return cli.NewFault(exitcode.Indeterminate, err,
			"An earlier request got no answer, so the release may have begun.",
			"Repeat the command. It releases no later holder's lock.")
	}
	return err
}

func (r *forcedRelease) ask(ctx context.Context, into any) error {
	return r.repeater.ask(ctx, func() error { return r.askOnce(ctx, into) })
}

// askOnce always sends the parameter now. So if the check of versions has missed a leader before 0.11.0, that leader
// rejects the request instead of releasing at once.
func (r *forcedRelease) askOnce(ctx context.Context, into any) error {
	body, err := json.Marshal(r.fields)
	if err != nil {
		return err
	}
	request := adminclient.Request{
		Path: "/actions/" + r.action, Query: url.Values{"now": {"0"}}, Body: body,
		Change: true, Timeout: adminclient.RequestTimeout,
	}
	if r.now {
		request.Query.Set("now", "1")
	}
	return r.call.Ask(ctx, &request, adminclient.Decode(into))
}
