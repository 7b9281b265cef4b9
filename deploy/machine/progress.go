package machine

import (
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/durable"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// Root writes these files, from which the server learns what became of an update.
const (
	progressFile  = "/run/appliance-update"              // an api.UpdateProgress; a restart removes it
	installedFile = "/var/lib/appliance/installed-build" // the build of the last installed update
)

// maxProgress limits progressFile, in bytes.
const maxProgress = 64 << 10

// LastUpdate returns what became of the last update. It returns nil if that update is running, or if none was received.
func LastUpdate() *apitypes.UpdateProgress {
	// The order matters: the installer writes progressFile before it removes the received file.
	if _, err := os.Stat(filepath.Join(path(updateDir), updateName)); err == nil {
		return &apitypes.UpdateProgress{State: apitypes.UpdateInstalling}
	}
	if progress, err := readProgress(); err == nil {
		return &progress
	}

	running, installed := readBuild(buildFile), readBuild(installedFile)
	fellBack := checkNewer(installed, running) == nil
	if fellBack {
		return &apitypes.UpdateProgress{State: apitypes.UpdateFellBack, Build: installed}
	}
	return nil
}

func readProgress() (progress apitypes.UpdateProgress, err error) {
	data, err := input.ReadBytes(path(progressFile), maxProgress)
	if err != nil {
		return progress, err
	}
	err = safedecode.Records.JSON(data, &progress)
	return progress, err
}

// withProgress calls install, which returns the installed build, and records its progress for LastUpdate.
func withProgress(install func() (string, error)) (build string, err error) {
	recordProgress(apitypes.UpdateProgress{State: apitypes.UpdateInstalling})
	build, err = install()
	if err != nil {
		recordProgress(apitypes.UpdateProgress{State: apitypes.UpdateFailed, Error: err.Error()})
		return "", err
	}

	recordProgress(apitypes.UpdateProgress{State: apitypes.UpdateWaiting, Build: build})
	record(installedFile, func(file *os.File) error {
		_, err := file.WriteString(build + "\n")
		return err
	})
	return build, nil
}

func recordProgress(progress apitypes.UpdateProgress) {
	record(progressFile, func(file *os.File) error { return json.NewEncoder(file).Encode(progress) })
}

// record replaces a file that the server reads. It only logs an error, because the update works without these files.
func record(name string, write func(*os.File) error) {
	err := durable.Replace(path(name), func(file *os.File) error {
		return errors.Join(write(file), file.Chmod(0o644))
	})
	if err != nil {
		slog.Warn("cannot record the progress of the update", "error", err)
	}
}
