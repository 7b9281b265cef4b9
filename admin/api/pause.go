package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const tooLate = "the request to stop came too late: "

// stopGrant asks the holder of a grant, or a watched run, to end its work. The same commit can pause its job.
func (a *jobRoutes) stopGrant(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r, "key", "token", "pause_ms")
	if err != nil {
		return err
	}
	token, err := parseToken(body.Token)
	if err != nil {
		return err
	}
	var pause time.Duration
	if body.PauseMs != "" && body.PauseMs != "0" {
		pause, err = parsePause("pause_ms", body.PauseMs)
		if err != nil {
			return err
		}
	}
	var kept *jobs.Pause
	err = a.intervene(r, "stop", body, func(ctx context.Context, by string) error {
		err := awaitCommit(ctx, func(done func(error)) { a.Locks.Stop(body.Key, token, by, body.Reason, pause, done) })
		if err != nil || pause == 0 {
			return err
		}
		current := jobs.PauseOf(a.Locks.Key(body.Key).Pause)
		if current != nil && time.Until(current.Until) > pause {
			kept, body.PauseMs = current, "" // so the history shows no pause that didn't take effect
		}
		return nil
	})
	if err != nil {
		return err
	}
	answer.JSON(w, apitypes.Intervened{Done: true, KeptPause: kept})
	return nil
}

// pauseJob pauses a job for at least the requested time. If a longer pause stays, the caller has what it asked for, but
// the audit log and the history record a rejection, because nothing has changed.
func (a *jobRoutes) pauseJob(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r, "key", "for_ms", "machine", "shorten")
	if err != nil {
		return err
	}
	length, err := parsePause("for_ms", body.ForMs)
	if err != nil {
		return err
	}
	mayShorten, err := parseShorten(body.Shorten)
	if err != nil {
		return err
	}
	var kept *jobs.Pause
	err = a.intervene(r, "pause-job", body, func(ctx context.Context, by string) error {
		err := awaitCommit(ctx, func(done func(error)) {
			a.Locks.PauseUnlessLonger(body.Key, length, mayShorten, by, body.Reason, done)
		})
		if longer, ok := errors.AsType[*service.LongerPauseError](err); ok {
			kept = jobs.PauseOf(&longer.Pause)
		}
		return err
	})
	if err != nil && kept == nil {
		return err
	}
	answer.JSON(w, apitypes.Intervened{Done: true, KeptPause: kept})
	return nil
}

// parseShorten returns the Unix time in the field shorten, or 0 without one.
func parseShorten(text string) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	until, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return 0, badRequest("shorten must be the field until of the job's pause, such as 2027-01-31T12:00:00.123Z")
	}
	return until.Sub(time.Unix(0, 0)), nil
}

func (a *jobRoutes) resumeJob(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r, "key", "machine")
	if err != nil {
		return err
	}
	err = a.intervene(r, "resume-job", body, func(ctx context.Context, _ string) error {
		return awaitCommit(ctx, func(done func(error)) { a.Locks.Resume(body.Key, done) })
	})
	if err != nil {
		return err
	}
	answer.JSON(w, apitypes.Intervened{Done: true})
	return nil
}

func parsePause(field string, value json.Number) (time.Duration, error) {
	ms, err := strconv.ParseInt(value.String(), 10, 64)
	if err != nil || ms < 1 || ms > lock.MaxPause.Milliseconds() {
		const day = 24 * time.Hour
		return 0, badRequest(fmt.Sprintf("%s must be 1 to %d, which is %d days", field, lock.MaxPause.Milliseconds(), lock.MaxPause/day))
	}
	return time.Duration(ms) * time.Millisecond, nil
}

// intervene carries out a stop, a pause or a resume in the name of the request's user.
func (a *jobRoutes) intervene(
	r *http.Request, name string, body *action, commit func(ctx context.Context, by string) error,
) error {
	if !validKey(body.Key) {
		return badRequest(messageInvalidKey)
	}
	return a.actions.perform(r, name, body, func(ctx context.Context) error {
		err := a.checkMachine(body)
		if err != nil {
			return err
		}
		err = commit(ctx, access.Of(r.Context()).Name)
		return a.interventionProblem(body, err)
	})
}

func jobRejection(message, hint string) error {
	return answer.Problem{Status: http.StatusConflict, Code: answer.Rejected, Message: message}.WithHint(answer.NothingChanged, hint)
}

func (a *jobRoutes) interventionProblem(body *action, err error) error {
	_, isPausedLonger := errors.AsType[*service.LongerPauseError](err)
	switch {
	case isPausedLonger:
		return jobRejection(err.Error(), "")
	case errors.Is(err, service.ErrNotPaused):
		return jobRejection(err.Error(), "Its pause may have ended by itself.")
	case errors.Is(err, service.ErrNotStoppable):
		return jobRejection(err.Error()+": its program doesn't allow that", a.manualStopHint(body))
	case errors.Is(err, service.ErrNoJob) && body.Token != "":
		return jobRejection("only a job can be paused, and this key is not a job", "Stop it without a pause.")
	case errors.Is(err, service.ErrNotCurrent) && a.namesWatchedRun(body):
		return answer.Problem{
			Status: http.StatusConflict, Code: answer.StaleToken,
			Message: tooLate + "the run has ended, or its reports have stopped",
		}.WithHint(answer.NothingChanged, jobs.WithKey("To see how it ended: ticketing jobs KEY", body.Key))
	case errors.Is(err, service.ErrNotCurrent):
		return answer.Problem{
			Status: http.StatusConflict, Code: answer.StaleToken, Message: tooLate + err.Error(),
		}.WithHint(answer.NothingChanged, "Check the key again.")
	}
	return jobProblem(body.Key, err)
}

// namesWatchedRun reports whether the token of an action is that of a watched run.
func (a *jobRoutes) namesWatchedRun(body *action) bool {
	token, _ := parseToken(body.Token)
	run, _ := recordedRun(a.Locks.Job(body.Key), token)
	return run.Watch != 0
}

// manualStopHint says how to end the work of a holder that can't be asked.
func (a *jobRoutes) manualStopHint(body *action) string {
	who := "the holder"
	token, _ := parseToken(body.Token)
	k := a.Locks.Key(body.Key)
	if k.Held && k.Token == token {
		who = cmp.Or(k.Holder.Name, k.Holder.Addr)
	}
	release := "ticketing locks release --token " + body.Token + " -- " + display.ShellWord(body.Key)
	if k.Reserved {
		return "It is a reservation, which has no process. Stop its pipeline, and then: " +
			"ticketing locks release --now --token " + body.Token + " -- " + display.ShellWord(body.Key)
	}
	hint := "End the process of " + who + " on its host. If the lock is still held after that: " + release
	if a.Locks.Job(body.Key) != nil {
		hint = "To keep other hosts from taking over, pause the job first. " + hint
	}
	return hint
}
