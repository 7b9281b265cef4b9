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

// UpdateProgress describes an update that an appliance has received, but doesn't run.
type UpdateProgress struct {
	State string `json:"state"`
	Build string `json:"build,omitempty"` // known once the update is installed
	Error string `json:"error,omitempty"` // with UpdateFailed
}

// The states of an UpdateProgress.
const (
	UpdateInstalling = "installing"
	UpdateWaiting    = "waiting"   // it starts with the next restart
	UpdateFailed     = "failed"    // it could not be installed
	UpdateFellBack   = "fell_back" // it didn't start, so the previous build is running again
)

func tooLarge(what string, limit int) error {
	return answer.Problem{
		Status: http.StatusRequestEntityTooLarge, Code: answer.TooLarge,
		Message: fmt.Sprintf("%s is too large: the limit is %d bytes", what, limit),
	}.WithHint(answer.NothingChanged, "Check the name of the file.")
}

// installUpdate passes an update to the appliance, which installs it and restarts. It rejects a wrong file
// after its first bytes.
func (a *API) installUpdate(w http.ResponseWriter, r *http.Request) error {
	of := &action{Reason: r.URL.Query().Get("reason")}
	if err := checkReason(of.Reason); err != nil {
		return err
	}
	if r.ContentLength > MaxUpdate {
		return tooLarge("update", MaxUpdate)
	}
	if err := allowTime(w, UpdateTime); err != nil {
		return err
	}
	r.Body = http.MaxBytesReader(w, r.Body, MaxUpdate)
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

func (a *API) receiveUpdate(w http.ResponseWriter, r *http.Request, of *action) error {
	if a.Update == nil {
		return noAppliance("Update its package or its container image instead.")
	}
	return a.do(w, r, "install-update", of, func(context.Context) error {
		if err := a.Update(r.Body); err != nil {
			return answer.Problem{
				Status: http.StatusBadRequest, Code: answer.BadRequest,
				Message: err.Error(),
			}.WithHint(answer.NothingChanged, "Use the complete update file of a newer build, signed for this appliance.")
		}
		return nil
	})
}
