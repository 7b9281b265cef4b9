package api

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
)

func tooLarge(what string, limit int) error {
	return answer.Problem{
		Status: http.StatusRequestEntityTooLarge, Code: answer.TooLarge,
		Message: fmt.Sprintf("%s is too large: the limit is %d bytes", what, limit),
	}.WithHint(answer.NothingChanged, "Check the name of the file.")
}

// installUpdate passes an update to the appliance, which installs it and restarts. It rejects a wrong file
// after its first bytes.
func (a *configRoutes) installUpdate(w http.ResponseWriter, r *http.Request) error {
	of := &action{Reason: r.URL.Query().Get("reason")}
	if err := checkReason(of.Reason); err != nil {
		return err
	}
	if r.ContentLength > apitypes.MaxUpdate {
		return tooLarge("update", apitypes.MaxUpdate)
	}
	if err := allowTime(w, apitypes.UpdateTime); err != nil {
		return err
	}
	r.Body = http.MaxBytesReader(w, r.Body, apitypes.MaxUpdate)
	if err := a.receiveUpdate(w, r, of); err != nil {
		c := http.NewResponseController(w)
		duplex := c.EnableFullDuplex() == nil
		answer.Refuse(w, problemOf(err))
		if duplex {
			_ = c.Flush() // an error means that the client has disconnected
		}
	}
	// A browser reads the answer only after it has sent the whole file.
	_, err := io.Copy(io.Discard, r.Body)
	return ignored(err)
}

func (a *configRoutes) receiveUpdate(w http.ResponseWriter, r *http.Request, of *action) error {
	if a.Update == nil {
		return noAppliance("Update its package or its container image instead.")
	}
	return a.actions.do(w, r, "install-update", of, func(context.Context) error {
		if err := a.Update(r.Body); err != nil {
			return answer.Problem{
				Status: http.StatusBadRequest, Code: answer.BadRequest,
				Message: err.Error(),
			}.WithHint(answer.NothingChanged, "Use the complete update file of a newer build, signed for this appliance.")
		}
		return nil
	})
}
