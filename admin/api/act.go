package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/jsonbody"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// Limits of an action.
const (
	maxBody   = 16 << 10         // bytes
	maxReason = 500              // characters
	actTime   = 15 * time.Second // to carry out the action
)

// action is the body of an action request. Each action uses only some of the fields.
type action struct {
	Reason     string `json:"reason"`
	Key        string `json:"key"`
	Token      string `json:"token"`
	Waiter     string `json:"waiter"`
	Connection string `json:"connection"`
	ID         string `json:"id"`
	To         string `json:"to"`
	Raft       string `json:"raft"`
	Client     string `json:"client"`
	Admin      string `json:"admin"`
	Prefix     string `json:"prefix"`
	Machine    string `json:"machine"`
	Cooldowns  string `json:"cooldowns"`
	UpToToken  string `json:"up_to_token"`
	Confirm    string `json:"confirm"`
	Receiver   string `json:"receiver"`
	Shorten    string `json:"shorten"`

	// Milliseconds, as a number or a string.
	PauseMs json.Number `json:"pause_ms"`
	ForMs   json.Number `json:"for_ms"`

	now       string // "1" if a release doesn't wait for the holders
	isPending bool   // a release has begun, and still waits for holders

	manyKeys bool   // the action selects its keys, by Prefix and Client
	released string // the number of locks, once the action has released them
	excluded string // the number of selected locks outside the user's namespaces, if any

	added, revoked  string // credentials, once a bundle is validated
	change, pending string // a change from the console, and the nodes that still lack it
	failed          string // the receivers that didn't accept a test
}

// target returns the fields that say what the action changes, for the audit log.
func (a *action) target() map[string]string {
	t := map[string]string{}
	for name, value := range map[string]string{
		"key": a.Key, "token": a.Token, "waiter": a.Waiter, "connection": a.Connection,
		"id": a.ID, "to": a.To, "raft": a.Raft, "client": a.Client, "admin": a.Admin,
		"prefix": a.Prefix, "cooldowns": a.Cooldowns, "up_to_token": a.UpToToken, "released": a.released,
		"excluded": a.excluded, "pause_ms": a.PauseMs.String(), "for_ms": a.ForMs.String(),
		"added": a.added, "revoked": a.revoked, "confirm": a.Confirm, "machine": a.Machine,
		"now": a.now, "receiver": a.Receiver, "failed": a.failed, "change": a.change, "pending": a.pending,
		"shorten": a.Shorten,
	} {
		if value != "" {
			t[name] = value
		}
	}
	return t
}

// readAction reads the body of a request. It rejects fields that the action doesn't use, because
// they would have no effect.
func readAction(w http.ResponseWriter, r *http.Request, fields ...string) (*action, error) {
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	if _, big := errors.AsType[*http.MaxBytesError](err); big {
		return nil, &answer.Problem{
			Status: http.StatusRequestEntityTooLarge, Code: answer.TooLarge,
			Message: fmt.Sprintf("request body is too large: the limit is %d bytes", maxBody), Hint: "Send a smaller request.",
		}
	}
	if err != nil {
		return nil, badRequest("cannot read the request body")
	}
	data = jsonbody.Decode(data)
	var given map[string]json.RawMessage
	if err := safedecode.Settings.JSON(data, &given); err != nil {
		return nil, badBody(data, err, "request body must be a JSON object")
	}
	for name := range given {
		if name != "reason" && !slices.Contains(fields, name) {
			return nil, badRequest("unknown field: " + quoted(name))
		}
	}
	var a action
	if err := safedecode.Settings.JSON(data, &a); err != nil {
		return nil, badRequest("all fields must be strings, and those that end in _ms numbers")
	}
	for name, value := range map[string]string{"machine": a.Machine, "receiver": a.Receiver} {
		if given[name] != nil && value == "" { // an unset variable must not widen the action to all of them
			return nil, badRequest(name + " must not be empty")
		}
	}
	for name, value := range a.target() {
		if !utf8.ValidString(value) || len(value) > maxReason {
			return nil, badRequest(name + " is too long or not valid UTF-8")
		}
	}
	return &a, checkReason(a.Reason)
}

// badBody returns the problem of a body that could not be decoded: the limit that it exceeds, or else
// the given message, with the position of a mistake in the JSON.
func badBody(data []byte, err error, message string) error {
	if limit, ok := errors.AsType[*safedecode.Error](err); ok {
		return badRequest("invalid request body: " + limit.Text)
	}
	if mistake := jsonbody.Check(data); mistake != nil {
		message += ": " + mistake.Error()
	}
	return badRequest(message)
}

func checkReason(reason string) error {
	n := utf8.RuneCountInString(reason)
	if strings.TrimSpace(reason) == "" || n > maxReason || !utf8.ValidString(reason) || strings.ContainsFunc(reason, unicode.IsControl) {
		return badRequest(fmt.Sprintf("reason must be 1 to %d characters on one line", maxReason))
	}
	return nil
}

// do carries out an action and records it in the audit log, both before and after. If the first
// entry can't be written, it rejects the action.
func (a *actions) do(
	w http.ResponseWriter, r *http.Request, name string, body *action, act func(ctx context.Context) error,
) error {
	if err := a.perform(r, name, body, act); err != nil {
		return err
	}
	answer.JSON(w, struct {
		Done bool `json:"done"`
	}{true})
	return nil
}

// perform is do without the answer. A user below the role admin may only act in managed namespaces. Other attempts
// are rejected, and audited like any rejected action.
func (a *actions) perform(r *http.Request, name string, body *action, act func(ctx context.Context) error) error {
	user := access.Of(r.Context())
	line := audit.Line{
		Node: user.Node, User: user.AuditName(), Role: user.Role.String(), Address: user.Address, Via: user.Via,
		Action: name, Target: body.target(), Reason: body.Reason, Outcome: audit.Requested,
	}
	// The audit log may be gone with the data directory. Then only the server's log names who has saved the state.
	isRescue := name == "snapshot" && isDisplaced(a.Node)
	if err := a.writeAudit(line); err != nil && !isRescue {
		a.Logger.Error("action rejected: cannot write to the audit log", "action", name, "user", user.Name, "error", err)
		return answer.Problem{
			Status: http.StatusInternalServerError, Code: answer.AuditFailed,
			Message: "action rejected: cannot write to the audit log: " + err.Error(),
		}.WithHint(answer.NothingChanged, "Check the file in admin.audit_file: its directory, its owner and the free disk space. If it is damaged, move it away; the server starts a new one.")
	}
	// The action continues even if the client disconnects.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), actTime)
	defer cancel()
	err := a.permits.permitOf(r, access.Admin).checkAction(body)
	if err == nil {
		err = act(ctx)
	}
	line.Outcome, line.Target = audit.Done, body.target()
	if err != nil {
		p := problemOf(err)
		line.Outcome, line.Error = audit.Rejected, p.Message
		if p.Code == answer.Unknown {
			line.Outcome = audit.Unknown
		}
	}
	if body.isPending {
		line.Outcome = audit.Pending
	}
	a.Logger.Warn("operator action", "action", name, "user", user.Name, "outcome", line.Outcome, "reason", body.Reason)
	event := actionEvent(&line)
	event.Operator.User = user.Name // only the audit log has the whole identity
	a.Events.Add(event)
	if auditErr := a.writeAudit(line); auditErr != nil {
		a.Logger.Error("cannot write the result of an action to the audit log", "action", name, "outcome", line.Outcome, "error", auditErr)
	}
	return err
}

func (a *actions) writeAudit(line audit.Line) error {
	if a.Audit == nil {
		return errors.New("no file is configured")
	}
	err := a.Audit.Write(line)
	if err != nil {
		a.auditFailure.Store(&err)
		return err
	}
	a.auditFailure.Store(nil)
	return nil
}

func parseToken(text string) (uint64, error) {
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil || n == 0 {
		return 0, badRequest("token must be a positive number, as a string")
	}
	return n, nil
}

// runLetters is the length of API.run.
const runLetters = 6

// idOf returns the id of a connection or waiter. Their numbers start again on each node and after
// each restart. The random part prevents an action from hitting the wrong one after a change of
// leader.
func (a *lockRoutes) idOf(n uint64) string { return decimal(n) + "-" + a.run }

// parseID returns the number of an id from idOf.
func (a *lockRoutes) parseID(name, text string) (uint64, error) {
	number, run, ok := strings.Cut(text, "-")
	n, err := strconv.ParseUint(number, 10, 64)
	if err != nil || !ok {
		return 0, badRequest("invalid " + name + " id")
	}
	if run != a.run {
		return 0, answer.Problem{
			Status: http.StatusNotFound, Code: answer.NotFound, Message: name + " not found: its id is from another node, or from before a restart",
		}.WithHint(answer.NothingChanged, "Get the current id and try again.")
	}
	return n, nil
}

// endCooldown ends the cooldown of a key. With a token, it only ends the one after that grant.
func (a *lockRoutes) endCooldown(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r, "key", "token")
	if err != nil {
		return err
	}
	if !validKey(body.Key) {
		return badRequest(messageInvalidKey)
	}
	k := a.Locks.Key(body.Key)
	token := k.Token
	if body.Token != "" {
		if token, err = parseToken(body.Token); err != nil {
			return err
		}
	} else if k.Cooldown > 0 {
		body.Token = decimal(token) // for the audit log
	}
	return a.actions.do(w, r, "end-cooldown", body, func(ctx context.Context) error {
		if k.Cooldown <= 0 || k.Token != token {
			message := "the key is not cooling down"
			if k.Cooldown > 0 {
				message = "the key has another cooldown, after token " + decimal(k.Token)
			}
			return answer.Problem{Status: http.StatusConflict, Code: answer.StaleToken, Message: message}.WithHint(answer.NothingChanged, "Check the key again.")
		}
		// A token that cools down is never held again, so this can't release a lock.
		err := a.release(ctx, body.Key, token)
		if err == nil {
			a.Events.Add(events.Event{Kind: events.CooldownEnded, Key: body.Key, Token: token})
		}
		return err
	})
}

func (a *lockRoutes) release(ctx context.Context, key string, token uint64) error {
	type outcome struct {
		released bool
		err      error
	}
	results := make(chan outcome, 1)
	a.Locks.ForceRelease(key, token, func(released bool, err error) { results <- outcome{released, err} })
	var o outcome
	select {
	case o = <-results:
	case <-ctx.Done():
		return unknown("no confirmation in time: the release may still take effect")
	}
	switch {
	case o.err != nil:
		return lockProblem(o.err)
	case !o.released:
		return a.staleToken(key)
	}
	return nil
}

func unknown(message string) *answer.Problem {
	return &answer.Problem{Status: http.StatusBadGateway, Code: answer.Unknown, Message: message, Hint: "Check the key before you try again."}
}

// dropWaiter removes an acquire from the queue. The client's call fails.
func (a *lockRoutes) dropWaiter(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r, "key", "waiter")
	if err != nil {
		return err
	}
	id, err := a.parseID("waiter", body.Waiter)
	if err != nil {
		return err
	}
	if !validKey(body.Key) {
		return badRequest(messageInvalidKey)
	}
	return a.actions.do(w, r, "drop-waiter", body, func(context.Context) error {
		queue, _ := a.Locks.Queue(body.Key, 0, math.MaxInt)
		if i := slices.IndexFunc(queue, func(w service.Waiter) bool { return w.ID == id }); i >= 0 {
			body.Client = cmp.Or(queue[i].Holder.Name, queue[i].Holder.Addr) // nobody knows its ID afterwards
		}
		if err := a.Locks.DropWaiter(body.Key, id); err != nil {
			return lockProblem(err)
		}
		return nil
	})
}

func (a *lockRoutes) closeConnection(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r, "connection")
	if err != nil {
		return err
	}
	id, err := a.parseID("connection", body.Connection)
	if err != nil {
		return a.closeElsewhere(w, r, body, err)
	}
	return a.actions.do(w, r, "close-connection", body, func(context.Context) error {
		if !a.Connections.CloseConnection(id) {
			return connectionNotFound()
		}
		return nil
	})
}

// drain starts to take this node out of service. GET /node shows the progress.
func (a *clusterRoutes) drain(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r)
	if err != nil {
		return err
	}
	return a.actions.do(w, r, "drain", body, func(ctx context.Context) error {
		a.Node.Drain(ctx)
		return nil
	})
}

func (a *clusterRoutes) transfer(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r, "to")
	if err != nil {
		return err
	}
	return a.actions.do(w, r, "transfer", body, func(ctx context.Context) error {
		return a.Node.TransferLeadership(ctx, body.To)
	})
}
