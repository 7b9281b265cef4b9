package api

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// This file has the routes with which the console's node brings a change to the other members.

// readFromMember is readStrict for a request that must come with a member's certificate.
func (a *configRoutes) readFromMember(w http.ResponseWriter, r *http.Request, into any) error {
	if err := readStrict(w, r, apitypes.MaxBundleRequest, into); err != nil {
		return err
	}
	user := access.Of(r.Context())
	isSender := func(m replica.MemberState) bool { return strings.HasSuffix(user.Name, "@"+m.ID) } // an operator's name has no @
	if user.Via != access.ViaCertificate || !slices.ContainsFunc(a.Node.Members(), isSender) {
		return answer.Problem{
			Status: http.StatusForbidden, Code: answer.Forbidden, Message: "this request is only for the members of the cluster",
		}.WithHint(answer.NothingChanged, "Use the console's Settings page.")
	}
	return nil
}

// receiveSettings performs one step of a change on this node. Only the step that takes effect is audited.
func (a *configRoutes) receiveSettings(w http.ResponseWriter, r *http.Request) error {
	var offer edit.Offer
	if err := a.readFromMember(w, r, &offer); err != nil {
		return err
	}
	of := &action{Reason: offer.Reason, Admin: input.Truncate(offer.User, maxReason)}
	var receipt edit.Receipt
	receive := func(context.Context) error {
		return a.withEditor(w, r, func(ctx context.Context, e edit.Editor) (err error) {
			receipt, err = e.Receive(ctx, offer)
			of.ID, of.added, of.revoked = "revision "+receipt.Revision, listOf(receipt.Added), listOf(receipt.Revoked)
			return err
		})
	}

	var err error
	switch offer.Step {
	case edit.Check, edit.Stage:
		err = receive(r.Context())
	case edit.Commit:
		if err := checkReason(offer.Reason); err != nil {
			return err
		}
		err = a.actions.perform(r, "receive-settings", of, receive)
	default:
		err = badRequest("step must be check, stage or commit")
	}
	return answerUnless(err, w, receipt)
}

func (a *configRoutes) shareDescription(w http.ResponseWriter, r *http.Request) error {
	var request edit.DescriptionRequest
	if err := a.readFromMember(w, r, &request); err != nil {
		return err
	}
	return a.withEditor(w, r, func(_ context.Context, e edit.Editor) error {
		d, err := e.Describe(request)
		return answerUnless(err, w, d)
	})
}
