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

// upgradeOf returns the rise of the feature level that is still to come, or nil. Only a serving node knows it.
func upgradeOf(st *node.State, members []apitypes.Member) *apitypes.Upgrade {
	if !st.Serving || st.Level == 0 {
		return nil
	}

	target := uint32(lock.Level)
	for _, m := range members {
		target = max(target, m.Level)
	}
	if st.Level >= target {
		return nil
	}
	u := &apitypes.Upgrade{Level: st.Level, Target: target, Enables: lock.Features(st.Level, target), Waiting: []string{}}
	for _, m := range members {
		if m.Level < target {
			u.Waiting = append(u.Waiting, m.ID)
		}
	}
	u.Message = fmt.Sprintf("the upgrade can be finalized: feature level %d enables %s",
		target, strings.Join(u.Enables, "; "))
	u.Hint = "Until then, you can roll back. When you no longer need to: ticketing upgrade finalize"
	if len(u.Waiting) > 0 {
		u.Message = fmt.Sprintf("an upgrade to feature level %d is in progress: waiting for %s",
			target, strings.Join(u.Waiting, ", "))
		u.Hint = "Upgrade the remaining nodes one at a time."
	}
	return u
}

// finalizeUpgrade raises the feature level.
func (a *clusterRoutes) finalizeUpgrade(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r)
	if err != nil {
		return err
	}
	return a.actions.do(w, r, "finalize-upgrade", body, func(ctx context.Context) error {
		return a.Finalize(ctx)
	})
}
