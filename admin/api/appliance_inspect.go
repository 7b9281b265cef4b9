package api

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/transfer"
	"github.com/ticketing-io/ticketing/core/replica"
)

const (
	appliancesTime = 3 * time.Second  // to get the states of the other nodes
	supportTime    = 90 * time.Second // to create a support archive
)

type appliancesForm struct {
	Appliances []apitypes.ApplianceState `json:"appliances"`
}

// appliances answers with the state of each member's machine. It asks the members itself, so it needs no leader.
func (a *configRoutes) appliances(w http.ResponseWriter, r *http.Request) error {
	if a.Appliance == nil {
		return noAppliance("Use ticketing status instead.")
	}
	own := a.Appliance.State()
	own.ID, own.Version = a.Node.State().ID, a.Version
	list := []apitypes.ApplianceState{own}
	if r.URL.Query().Get("local") != "1" {
		list = append(list, a.otherAppliances(r.Context(), own.ID)...)
	}
	slices.SortFunc(list, func(x, y apitypes.ApplianceState) int { return strings.Compare(x.ID, y.ID) })
	answer.JSON(w, appliancesForm{list})
	return nil
}

func (a *configRoutes) otherAppliances(ctx context.Context, self string) []apitypes.ApplianceState {
	ctx, cancel := context.WithTimeout(ctx, appliancesTime)
	defer cancel()
	others := slices.DeleteFunc(a.Node.Members(), func(m replica.MemberState) bool { return m.ID == self })
	list := make([]apitypes.ApplianceState, len(others))
	var wg sync.WaitGroup
	for i, m := range others {
		wg.Go(func() {
			list[i] = a.askForAppliance(ctx, m.Member)
			list[i].ID = m.ID
		})
	}
	wg.Wait()
	return list
}

// askForAppliance returns another node's state, or why that is unknown.
func (a *configRoutes) askForAppliance(ctx context.Context, m replica.Member) apitypes.ApplianceState {
	var form appliancesForm
	err := a.Ask(ctx, m, "/appliances", nil, &form)
	if hasStatus(err, http.StatusConflict) {
		var other apitypes.Node
		_ = a.Ask(ctx, m, "/node", nil, &other) // after an error, the version is unknown too
		return apitypes.ApplianceState{Version: other.Version, Error: "it is not an appliance"}
	}
	if err != nil || len(form.Appliances) != 1 {
		return apitypes.ApplianceState{Error: "it did not answer"}
	}
	return form.Appliances[0]
}

// downloadSupport answers with a support archive of this appliance. It is an action, because the archive contains the log.
func (a *configRoutes) downloadSupport(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r)
	if err != nil {
		return err
	}
	if a.Appliance == nil {
		return noAppliance("Use ticketing support instead.")
	}
	t, r := transfer.Begin(w, r)
	defer t.End()
	var archive []byte
	err = a.actions.perform(r, "download-support", body, func(context.Context) (err error) {
		ctx, cancel := context.WithTimeout(r.Context(), supportTime)
		defer cancel()
		archive, err = a.Appliance.SupportArchive(ctx)
		if err != nil {
			return &answer.Problem{
				Status: http.StatusConflict, Code: answer.Rejected,
				Message: "cannot create the support archive: " + err.Error(), Hint: "Try again, or run ticketing support on your computer.",
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	t.Header().Set("Content-Type", "application/octet-stream")
	t.Header().Set("Content-Disposition", `attachment; filename="ticketing-support.tar.gz"`)
	t.Header().Set("Cache-Control", "no-store")
	_, err = t.Write(archive)
	return ignored(err)
}
