package api

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
)

// UpdateTime is the longest time for the transfer of an update. It suits a connection with 2 Mbit/s.
const UpdateTime = 10 * time.Minute

// MaxUpdate is the size of the largest update in bytes. A slot of the appliance is smaller.
const MaxUpdate = 512 << 20

// installUpdate passes an update to the appliance, which installs it and restarts.
func (a *API) installUpdate(w http.ResponseWriter, r *http.Request) error {
	of := &action{Reason: r.URL.Query().Get("reason")}
	if err := checkReason(of.Reason); err != nil {
		return err
	}
	if r.ContentLength > MaxUpdate {
		return &answer.Problem{
			Status: http.StatusRequestEntityTooLarge, Code: answer.TooLarge,
			Message: fmt.Sprintf("update is too large: the limit is %d bytes", MaxUpdate), Hint: "Nothing was changed. Check the name of the file.",
		}
	}
	r.Body = http.MaxBytesReader(w, r.Body, MaxUpdate)
	// The client reads the answer only after it has sent the whole file.
	defer func() { _, _ = io.Copy(io.Discard, r.Body) }()
	if a.Update == nil {
		return &answer.Problem{
			Status: http.StatusConflict, Code: answer.Rejected,
			Message: "this server does not run on an appliance", Hint: "Update its package or its container image instead.",
		}
	}
	if err := allowTime(w, UpdateTime); err != nil {
		return err
	}
	return a.do(w, r, "install-update", of, func(context.Context) error {
		if err := a.Update(r.Body); err != nil {
			return &answer.Problem{
				Status: http.StatusBadRequest, Code: answer.BadRequest,
				Message: err.Error(), Hint: "Nothing was changed. Use the complete update file that was signed for this appliance.",
			}
		}
		return nil
	})
}
