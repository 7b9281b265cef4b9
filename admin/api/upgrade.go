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
	if st.Level < lock.BaseLevel {
		return automaticUpgrade(st.Level, members)
	}

	target := uint32(lock.Level)
	for _, m := range members {
		target = max(target, m.Level)
	}
	if st.Level >= target {
		return nil
	}
	u := newUpgrade(st.Level, target)
	for _, m := range members {
		if m.Level < target {
			u.Waiting = append(u.Waiting, m.ID)
		}
	}
	u.Message = fmt.Sprintf("the upgrade can be finalized: feature level %d enables %s",
		target, strings.Join(u.Enables, "; "))
	u.Hint = "Until then, you can roll back. When you no longer need to: ticketing upgrade finalize"
	if len(u.Waiting) > 0 {
		u.Message = waitingMessage(u)
		u.Hint = "Upgrade the remaining nodes one at a time."
	}
	return u
}

// automaticUpgrade describes the rise to lock.BaseLevel, which the leader starts when all members are healthy.
func automaticUpgrade(level uint32, members []apitypes.Member) *apitypes.Upgrade {
	u := newUpgrade(level, lock.BaseLevel)
	u.Automatic = true
	for _, m := range members {
		isHealthy := m.Health == apitypes.Healthy || m.Health == apitypes.Draining
		if !isHealthy {
			u.Waiting = append(u.Waiting, m.ID)
		}
	}
	u.Message = fmt.Sprintf("the feature level is about to rise from %d to %d", level, u.Target)
	u.Hint = "If it hasn't within a minute, this command says why: ticketing upgrade finalize"
	if len(u.Waiting) > 0 {
		u.Message = waitingMessage(u)
		u.Hint = "It finishes by itself when all members are healthy. Remove any member that is gone for good."
	}
	return u
}

func newUpgrade(level, target uint32) *apitypes.Upgrade {
	return &apitypes.Upgrade{
		Level: level, Target: target, Enables: lock.Features(level, target), Waiting: []string{}, Rollback: true,
	}
}

func waitingMessage(u *apitypes.Upgrade) string {
	const format = "an upgrade to feature level %d is in progress: waiting for %s"
	return fmt.Sprintf(format, u.Target, strings.Join(u.Waiting, ", "))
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
