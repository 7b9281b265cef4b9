package api

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/transfer"
)

// Appliance is the machine of a server that runs on the appliance's disk image.
type Appliance interface {
	// Configure validates, stores and applies a node's appliance.iso. Its error is an *answer.Problem.
	// Unless mayUndo is true, it refuses a file that doesn't descend from the node's revision. See answer.Problem.Undoes.
	Configure(ctx context.Context, image []byte, mayUndo bool) (apitypes.Configured, error)
	// MaxImageSize returns the size in bytes of the largest image for Configure.
	MaxImageSize() int
	// TrialToken returns the client token of an appliance without a bundle, and otherwise "".
	TrialToken() (string, error)
	// Backups returns the directory with the daily backups. It may not exist yet.
	Backups() fs.FS
	// State returns all fields except ID, Version and Error.
	State() apitypes.ApplianceState
	// SupportArchive returns the file that "ticketing support" writes.
	SupportArchive(ctx context.Context) ([]byte, error)
	// RestartInTurn requests the machine's restart, and returns at once. Its error is an *answer.Problem.
	RestartInTurn() error
}

const backupSuffix = ".snapshot"

func noAppliance(hint string) error {
	return &answer.Problem{Status: http.StatusConflict, Code: answer.Rejected, Message: "this server does not run on an appliance", Hint: hint}
}

// configureAppliance applies the appliance.iso in the body. The audit log identifies it by its hash.
func (a *configRoutes) configureAppliance(w http.ResponseWriter, r *http.Request) error {
	of := &action{Reason: r.URL.Query().Get("reason")}
	if err := checkReason(of.Reason); err != nil {
		return err
	}
	if err := allowTime(w, apitypes.ConfigureTime); err != nil {
		return err
	}
	if a.Appliance == nil {
		return noAppliance("Change its files and reload it instead.")
	}
	limit := a.Appliance.MaxImageSize()
	image, err := io.ReadAll(http.MaxBytesReader(w, r.Body, int64(limit)))
	if _, big := errors.AsType[*http.MaxBytesError](err); big {
		return tooLarge("configuration", limit)
	}
	if err != nil {
		return badRequest("cannot read the request body")
	}
	mayUndo := r.URL.Query().Get("refuse_older") == "0"
	of.ID = fmt.Sprintf("sha256:%x", sha256.Sum256(image))
	var result apitypes.Configured
	err = a.actions.perform(r, "configure-appliance", of, func(ctx context.Context) (err error) {
		result, err = a.Appliance.Configure(ctx, image, mayUndo)
		if len(result.Undone) > 0 {
			of.ID += " (" + result.Undone[0] + ")"
		}
		return err
	})
	if err == nil {
		answer.JSON(w, result)
	}
	return err
}

// trialToken answers with the client token that an appliance has generated. No other place shows it.
func (a *configRoutes) trialToken(w http.ResponseWriter, _ *http.Request) error {
	const hint = "Its client tokens are in its bundle, or in the file that client_tokens_file names."
	if a.Appliance == nil {
		return noAppliance(hint)
	}
	token, err := a.Appliance.TrialToken()
	if err != nil {
		return fmt.Errorf("read the client token: %w", err)
	}
	if token == "" {
		return &answer.Problem{Status: http.StatusConflict, Code: answer.Rejected, Message: "this appliance is not a trial", Hint: hint}
	}
	answer.JSON(w, map[string]string{"token": token})
	return nil
}

func (a *configRoutes) backups(w http.ResponseWriter, _ *http.Request) error {
	list, err := a.listBackups()
	if err == nil {
		answer.JSON(w, apitypes.Backups{Backups: list})
	}
	return err
}

func (a *configRoutes) listBackups() ([]apitypes.Backup, error) {
	if a.Appliance == nil {
		return nil, noAppliance("Use ticketing snapshot save instead.")
	}
	entries, err := fs.ReadDir(a.Appliance.Backups(), ".")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, unreadable(err)
	}
	list := []apitypes.Backup{}
	for _, entry := range entries {
		if id, ok := strings.CutSuffix(entry.Name(), backupSuffix); ok {
			info, err := entry.Info()
			if err != nil {
				return nil, unreadable(err)
			}
			list = append(list, apitypes.Backup{ID: id, Saved: info.ModTime().UTC(), Bytes: info.Size()})
		}
	}
	slices.SortFunc(list, func(a, b apitypes.Backup) int { return b.Saved.Compare(a.Saved) })
	return list, nil
}

func unreadable(err error) error {
	return &answer.Problem{
		Status: http.StatusConflict, Code: answer.Rejected,
		Message: "cannot read the backups: " + err.Error(), Hint: "Use another node's backups.",
	}
}

// downloadBackup answers with a daily backup. It needs no leader, because backups matter most without one.
func (a *configRoutes) downloadBackup(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r, "id")
	if err != nil {
		return err
	}
	list, err := a.listBackups()
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(list, func(b apitypes.Backup) bool { return b.ID == body.ID }) {
		return &answer.Problem{
			Status: http.StatusNotFound, Code: answer.NotFound,
			Message: "backup not found: " + quoted(body.ID), Hint: "List the backups with: ticketing appliance backups",
		}
	}
	t, r := transfer.Begin(w, r)
	defer t.End()
	out := &download{w: t}
	err = a.actions.perform(r, "download-backup", body, func(context.Context) error {
		file, err := a.Appliance.Backups().Open(body.ID + backupSuffix)
		if err != nil {
			return unreadable(err)
		}
		defer file.Close()
		_, err = io.Copy(out, file)
		return err
	})
	if err != nil && out.begun {
		panic(http.ErrAbortHandler) // the client must notice that the file is incomplete
	}
	return err
}
