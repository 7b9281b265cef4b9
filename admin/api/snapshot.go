package api

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/admin/internal/transfer"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
)

// allowTime extends the deadlines of a request that brings a file to an appliance.
func allowTime(w http.ResponseWriter, upload time.Duration) error {
	c, until := http.NewResponseController(w), time.Now().Add(upload+stallTime)
	err := errors.Join(c.SetReadDeadline(until), c.SetWriteDeadline(until))
	if errors.Is(err, http.ErrNotSupported) {
		return nil
	}
	return err
}

// restoreSnapshot replaces the state of an unused cluster, or of one with lost records, with the snapshot in the body.
func (a *clusterRoutes) restoreSnapshot(w http.ResponseWriter, r *http.Request) error {
	q := r.URL.Query()
	restore := &action{Reason: q.Get("reason")}
	if err := checkReason(restore.Reason); err != nil {
		return err
	}
	waive, err := boolParameter(q, "without_grace_period")
	if err != nil {
		return err
	}
	t, r := transfer.Begin(w, r)
	defer t.End()
	body := http.MaxBytesReader(t, r.Body, node.MaxBackup)
	// The client reads the answer only after it has sent the whole file.
	defer func() { _, _ = io.Copy(io.Discard, body) }()
	before, jobsBefore := a.Node.State(), a.Locks.Stats()
	err = a.actions.perform(r, "restore-snapshot", restore, func(context.Context) error {
		ctx := context.WithoutCancel(r.Context()) // the node ends a restore that makes no progress
		return t.ReportWhile(func() error { return a.Node.RestoreSnapshot(ctx, body, waive) })
	})
	if err != nil {
		return err
	}
	after := a.Node.State()
	raisedLevel := after.Level > max(before.Level, lock.BaseLevel) && !before.Records.Founding
	result := apitypes.Restored{Done: true, RollbackEnded: raisedLevel, Replaced: after.Records.Replaced, Node: after.ID}
	result.Correctable = true // the command of 0.11.0 needs it
	if result.Replaced != "" {
		result.ReplacedJobs = jobsBefore.Jobs + jobsBefore.WatchedJobs
		replaced, err := replacedJobs(result.Replaced)
		if err == nil { // the restore has succeeded either way, and the command warns without the list
			result.Discarded = discarded(replaced, a.Locks.Job, time.Now())
		}
	}
	if a.Bundles != nil {
		a.Bundles.Restored()
		if inEffect := a.Bundles.Status().Revision; inEffect != nil {
			result.Revision = inEffect.Number
		}
	}
	answer.JSON(t, result)
	return nil
}

// snapshot answers with a snapshot of the replicated state. It is an action, because the file
// contains all locks and their holders. It counts as a backup once it is sent, unless the client will confirm that it has stored it.
func (a *clusterRoutes) snapshot(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r)
	if err != nil {
		return err
	}
	t, r := transfer.Begin(w, r)
	defer t.End()
	out := &download{w: t}
	willConfirm := r.Header.Get("Accept") == backups.WillConfirm
	if willConfirm && a.BackupLog != nil {
		a.BackupLog.Sent() // before the answer, which the confirmation follows
	}
	err = a.actions.perform(r, "snapshot", body, func(context.Context) error {
		// The context limits only the wait for the first byte.
		ctx, cancel := context.WithTimeout(r.Context(), node.SnapshotTime)
		defer cancel()
		return a.Node.SaveSnapshot(ctx, out)
	})
	if err != nil && out.begun {
		panic(http.ErrAbortHandler) // the client must notice that the file is incomplete
	}
	if err == nil && !willConfirm {
		a.noteStoredBackup()
	}
	return err
}

// download writes a file as the answer. It sends the header only with the first byte, so that an
// earlier error can still be reported.
type download struct {
	w     http.ResponseWriter
	begun bool
}

// Write sends a part of the file.
func (d *download) Write(data []byte) (int, error) {
	if !d.begun {
		d.begun = true
		h := d.w.Header()
		h.Set("Content-Type", "application/octet-stream")
		h.Set("Content-Disposition", `attachment; filename="locks.snapshot"`)
		h.Set("Cache-Control", "no-store")
	}
	return d.w.Write(data)
}
