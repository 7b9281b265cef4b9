package api

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
)

// Upgrade describes an upgrade that is not finalized. Health ignores it, because a rolling upgrade
// waits for a healthy cluster after each node.
type Upgrade struct {
	Level    uint32   `json:"level"`         // the replicated feature level
	Target   uint32   `json:"target"`        // the newest that a member supports
	Enables  []string `json:"enables"`       // what the target adds, as far as this node knows
	Waiting  []string `json:"waiting_for"`   // members not known to support the target; if none, finalizing is due
	Rollback bool     `json:"can_roll_back"` // false after a restore or a recovery
	Notice
}

// upgradeOf returns the upgrade that is not finalized, or nil. Only a serving node knows it.
func upgradeOf(st *node.State, members []Member) *Upgrade {
	u := Upgrade{Level: st.Level, Target: lock.Level, Waiting: []string{}}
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
