// Package answer writes the JSON responses of the admin API, so that all handlers report errors in the same format. See Problem.
package answer

import (
	"encoding/json"
	"net/http"
	"strings"
)

// Code is the machine-readable reason of an error.
type Code string

// The codes of all errors.
const (
	BadRequest      Code = "bad_request"
	Unauthenticated Code = "unauthenticated"
	Forbidden       Code = "forbidden"
	SignInAgain     Code = "sign_in_again" // the action needs a more recent sign-in
	NotFound        Code = "not_found"
	StaleToken      Code = "stale_token" // the key has a new grant with another token
	InProgress      Code = "in_progress" // a grant of the key is in progress
	StillHeld       Code = "still_held"  // a release has begun, and waits for the holder
	Rejected        Code = "rejected"    // not possible in the current state
	Unavailable     Code = "unavailable" // this node is not the leader, and could not reach it
	NoLeader        Code = "no_leader"
	Unknown         Code = "unknown" // the action may have been carried out
	TooLarge        Code = "too_large"
	TooMany         Code = "too_many"
	AuditFailed     Code = "audit_failed" // nothing was done, because the audit log could not be written
)

// Peer is another node with its addresses.
type Peer struct {
	ID     string `json:"id"`
	Client string `json:"client"`
	Admin  string `json:"admin"`
}

// Problem is an error answer: what happened and what the user can do.
type Problem struct {
	Status  int    `json:"-"`
	Code    Code   `json:"code"`
	Message string `json:"message"`
	Hint    string `json:"hint"`
	Leader  *Peer  `json:"leader,omitempty"` // with Elsewhere: the leader to ask instead

	// Effect and Remedy are the two parts of a Hint that begins by saying what was done, if anything. See WithHint.
	Effect string `json:"effect,omitempty"`
	Remedy string `json:"remedy,omitempty"`
	// UnknownRoute is set with NotFound if the server lacks the route, and not the thing that the request names.
	UnknownRoute bool `json:"unknown_route,omitempty"`
	// UnknownParameter is set with BadRequest if the route lacks this query parameter.
	UnknownParameter string `json:"unknown_parameter,omitempty"`
	// RemovedNode is the node that could not forward the request, because the leader rejects it as removed.
	RemovedNode string `json:"removed_node,omitempty"`
	// Left is set with StillHeld: the milliseconds until the lease ends.
	Left int64 `json:"left_ms,omitempty"`
	// Undoes has one line for each change that a refused upload would undo.
	Undoes string `json:"undoes,omitempty"`
}

// The effects of a Problem.
const (
	NothingChanged  = "Nothing was changed."
	NothingReleased = "Nothing was released."
)

// WithHint returns the problem with a hint that consists of an effect and a remedy, which may be empty.
func (p Problem) WithHint(effect, remedy string) *Problem {
	p.Effect, p.Remedy = effect, remedy
	p.Hint = strings.TrimSpace(effect + " " + remedy)
	return &p
}

// Error returns the message.
func (p *Problem) Error() string { return p.Message }

// JSON answers with status 200 and a value.
func JSON(w http.ResponseWriter, v any) { write(w, http.StatusOK, v) }

// Refuse answers with an error.
func Refuse(w http.ResponseWriter, p *Problem) {
	write(w, p.Status, struct {
		Error *Problem `json:"error"`
	}{p})
}

func write(w http.ResponseWriter, status int, v any) {
	data, err := json.Marshal(v)
	if err != nil {
		panic(err) // all answers can be encoded
	}
	h := w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write(append(data, '\n')) // the client may have disconnected
}

// A request with the header "Prefer: processing" asks for "102 Processing" while a restore lasts.
const (
	PreferHeader     = "Prefer"
	PreferProcessing = "processing"
)
