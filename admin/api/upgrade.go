package api

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
)

// upgradeOf returns the upgrade that is not finalized, or nil. Only a serving node knows it.
func upgradeOf(st *node.State, members []apitypes.Member) *apitypes.Upgrade {
	u := apitypes.Upgrade{Level: st.Level, Target: lock.Level, Waiting: []string{}}
	for _, m := range members {
		u.Target = max(u.Target, m.Level)
	}
	if !st.Serving || u.Level == 0 || u.Level >= u.Target {
		return nil
	}
	for _, m := range members {
		if m.Level < u.Target {
			u.Waiting = append(u.Waiting, m.ID)
		}
	}
	u.Enables = lock.Features(u.Level, u.Target)
	u.Message = fmt.Sprintf("the upgrade can be finalized: feature level %d enables %s", u.Target, strings.Join(u.Enables, "; "))
	u.Hint = "Until then, you can roll back. When you no longer need to: ticketing upgrade finalize"
	if u.Rollback = u.Level != lock.RecoveryLevel; !u.Rollback { // no release has that level
		u.Hint = "A restore or recovery has already ended rollback. Run: ticketing upgrade finalize"
	}
	if len(u.Waiting) > 0 {
		u.Message = fmt.Sprintf("an upgrade to feature level %d is in progress: waiting for %s", u.Target, strings.Join(u.Waiting, ", "))
		u.Hint = "Upgrade the remaining nodes one at a time."
	}
	return &u
}

// finalizeUpgrade raises the feature level.
func (a *API) finalizeUpgrade(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r)
	if err != nil {
		return err
	}
	return a.do(w, r, "finalize-upgrade", body, func(ctx context.Context) error {
		if a.Finalize == nil {
			return node.ErrSingle
		}
		return a.Finalize(ctx)
	})
}
