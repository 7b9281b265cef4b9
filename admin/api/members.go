package api

import (
	"context"
	"errors"
	"net/http"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
)

// lockProblem converts an error of the lock service to an answer.
func lockProblem(err error) *answer.Problem {
	p := answer.Problem{Status: http.StatusConflict, Code: answer.Rejected, Message: err.Error()}.WithHint(answer.NothingChanged, "Check the key again.")
	switch {
	case errors.Is(err, service.ErrUnknown):
		return unknown("result unknown: the leader may have changed, and the release may still take effect")
	case errors.Is(err, service.ErrGrantInProgress):
		p.Code = answer.InProgress
	case errors.Is(err, service.ErrReserved):
		p = p.WithHint(answer.NothingChanged, "Make sure that its work has stopped, and then release it at once.")
	case errors.Is(err, service.ErrNoWaiter):
		p.Status, p.Code = http.StatusNotFound, answer.NotFound
	case errors.Is(err, service.ErrNotServing):
		p.Status, p.Code = http.StatusServiceUnavailable, answer.Unavailable
		p = p.WithHint(answer.NothingChanged, "Try again in a second.")
	case errors.Is(err, service.ErrTooManyCommands):
		p.Status, p.Code = http.StatusServiceUnavailable, answer.TooMany
		p = p.WithHint(answer.NothingChanged, "Try again in a second.")
	}
	return p
}

func (a *clusterRoutes) addMember(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r, "id", "raft", "client", "admin")
	if err != nil {
		return err
	}
	who := replica.Member{ID: body.ID, Raft: body.Raft, Client: body.Client, Admin: body.Admin}
	if err := config.Member(who).Validate(); err != nil {
		p := badRequest(err.Error())
		p.Hint = "Correct the ID or the address. Write each address as HOST:PORT, such as d.example.com:5226."
		return p
	}
	return a.actions.do(w, r, "add-member", body, func(ctx context.Context) error { return a.Node.AddMember(ctx, who) })
}

func (a *clusterRoutes) promoteMember(w http.ResponseWriter, r *http.Request) error {
	return a.changeMember(w, r, "promote-member", a.Node.PromoteMember)
}

func (a *clusterRoutes) removeMember(w http.ResponseWriter, r *http.Request) error {
	return a.changeMember(w, r, "remove-member", a.Node.RemoveMember)
}

func (a *clusterRoutes) changeMember(
	w http.ResponseWriter, r *http.Request, name string, change func(context.Context, string) error,
) error {
	body, err := readAction(w, r, "id")
	if err != nil {
		return err
	}
	if body.ID == "" {
		return badRequest("id is missing")
	}
	return a.actions.do(w, r, name, body, func(ctx context.Context) error { return change(ctx, body.ID) })
}
