package api

import (
	"net/http"

	"github.com/ticketing-io/ticketing/admin/answer"
)

// need is what a route needs from its node. The zero value is the strictest, so that a new route is
// refused during an outage unless it says otherwise.
type need uint8

const (
	needsLocks     need = iota // the node serves
	needsStream                // the same, but the route streams its answer and ends by itself
	needsLog                   // the same, or the node drains: it can still commit entries then
	needsLogOrNone             // like needsLog, or the node is empty and can start a log
	needsState                 // like needsLog, or only its memory still has the state
	needsCopy                  // the node serves, or local=1 on a healthy follower, which has a copy
	needsHistory               // the same, or local=1, because the history outlasts an outage
	needsNothing               // the answer is true in every state
)

// outageHeader has the reason on every answer of a node that is out of service.
const outageHeader = "Ticketing-Out-Of-Service"

// checkServing returns an error unless the node serves.
func checkServing(n Node) error {
	st := n.State()
	err := st.Outage()
	if err == nil {
		return nil
	}
	p := &answer.Problem{
		Status: http.StatusServiceUnavailable, Code: answer.Unavailable, Message: err.Error(),
		Hint: `Locks may still be held, but this node can't show or change them now. "ticketing status" says what to do.`,
	}
	if st.Reason == "" {
		p.Hint = "Only the leader knows this. Repeat the request without local=1."
	}
	return p
}

// checkNeed returns an error if the node's state doesn't allow a request.
func (a *API) checkNeed(n need, r *http.Request) error {
	local := r.URL.Query().Get("local") == "1"
	switch {
	case n == needsNothing,
		n == needsHistory && local,
		n == needsCopy && local && a.Node.State().Reason == "",
		n == needsState && (a.Node.Draining() || a.Node.State().Displacement.Stranded),
		n == needsLog && a.Node.Draining(),
		n == needsLogOrNone && (a.Node.Draining() || a.Node.State().Records.Founding):
		return nil
	}
	return checkServing(a.Node)
}

// serve calls the handler of a route if the node's state allows it.
func (a *API) serve(rt route, w http.ResponseWriter, r *http.Request) error {
	if reason := a.Node.State().Reason; reason != "" {
		w.Header().Set(outageHeader, reason)
	}
	if err := a.checkNeed(rt.need, r); err != nil {
		return err
	}
	handle := func(w http.ResponseWriter, r *http.Request) error { return a.handleChecked(rt, w, r) }
	if rt.isLimited {
		return a.reads.serve(w, r, handle)
	}
	return handle(w, r)
}

// handleChecked calls the handler of a route, and checks the node's state again before a read answers.
func (a *API) handleChecked(rt route, w http.ResponseWriter, r *http.Request) error {
	if rt.method != http.MethodGet || rt.need == needsStream || rt.need == needsNothing {
		return rt.handle(w, r)
	}

	// An outage can begin while the handler reads. Its answer or its "not found" is then wrong.
	check := func() error { return a.checkNeed(rt.need, r) }
	checked := &checkedWriter{ResponseWriter: w, check: check}
	err := rt.handle(checked, r)
	if err == nil {
		return checked.err
	}
	if outage := check(); outage != nil {
		return outage
	}
	return err
}

// checkedWriter drops an answer if check fails when the answer begins.
type checkedWriter struct {
	http.ResponseWriter
	check func() error
	err   error
}

// WriteHeader begins the answer.
func (w *checkedWriter) WriteHeader(status int) {
	w.err = w.check()
	if w.err == nil {
		w.ResponseWriter.WriteHeader(status)
	}
}

// Write sends a part of the answer, unless that was dropped.
func (w *checkedWriter) Write(data []byte) (int, error) {
	if w.err != nil {
		return 0, w.err
	}
	return w.ResponseWriter.Write(data)
}
