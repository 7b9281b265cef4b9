package instance

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

const (
	// noticePath is where a node announces its shutdown. It isn't part of the admin API.
	noticePath = "/shutdown-notice"
	// noticeTime is how long a node that doesn't answer can delay a shutdown.
	noticeTime = 300 * time.Millisecond
	// maxNotice is the limit for a notice in bytes.
	maxNotice = 4 << 10
)

type shutdownNotice struct {
	Node string       `json:"node"`
	At   units.Millis `json:"at_ms"`
}

// SetFailed keeps Close from announcing the shutdown as a planned one.
func (i *Instance) SetFailed() { i.failed.Store(true) }

// announceShutdown tells the other nodes that this one stops on purpose, because they can't tell that from a crash.
func (i *Instance) announceShutdown(ctx context.Context) {
	canAnnounce := i.Node.Clustered() && i.console != nil
	if !canAnnounce || i.failed.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, noticeTime)
	defer cancel()
	self := i.node.State().ID
	body, _ := json.Marshal(shutdownNotice{self, units.UnixMillis(time.Now())}) // all fields can be encoded
	var sending sync.WaitGroup
	for _, m := range i.node.Members() {
		if m.ID == self || m.Health == replica.Unreachable {
			continue
		}
		// If no notice arrives, Overview only lists the restart.
		sending.Go(func() { _ = i.console.forward.Post(ctx, m.Member, noticePath, body) })
	}
	sending.Wait()
}

// receiveShutdownNotice stores a notice as a slot, so that it is copied to all nodes.
func (i *Instance) receiveShutdownNotice(w http.ResponseWriter, r *http.Request) {
	var notice shutdownNotice
	err := safedecode.Records.ReadJSON(r.Body, maxNotice, &notice)
	isMember := slices.ContainsFunc(i.node.Members(), func(m replica.MemberState) bool { return m.ID == notice.Node })
	isCurrent := time.Since(notice.At.Time()).Abs() < recent.MaxRestart
	if err != nil || !isMember || !isCurrent {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	i.Logger.Info("member announced its shutdown", "member", notice.Node)
	i.stores.Vitals.Add(recent.Slot{Node: notice.Node, From: notice.At, To: notice.At, ShutDown: true})
	answer.JSON(w, struct{}{})
}
