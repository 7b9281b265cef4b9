package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/adminclient"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/backups"
)

func newSnapshot(p *program) *cobra.Command {
	return group("snapshot", "Back up and restore locks",
		newSnapshotSave(p), newSnapshotExport(p), newSnapshotRestore(p))
}

func newSnapshotSave(p *program) *cobra.Command {
	return remoteCommand(p, &cobra.Command{
		Use:   "save FILE",
		Short: "Save a snapshot to a file",
		Args:  exactArgs("FILE"),
	}, func(ctx context.Context, c *call) error {
		return fetchSnapshot(ctx, p, c, "snapshot", fields{"reason": "ticketing snapshot save"}, time.Now())
	})
}

// fetchSnapshot requests an action that answers with a snapshot, and writes it to the command's FILE.
func fetchSnapshot(ctx context.Context, p *program, c *call, action string, of fields, saved time.Time) error {
	name := c.args[0]
	if _, err := os.Stat(filepath.Dir(name)); err != nil {
		return storeFault(err)
	}
	data, err := receiveSnapshot(ctx, c.remote, action, of)
	if err != nil {
		return err
	}
	result, err := describeSnapshot(name, data)
	if err != nil {
		return &fault{exitError, fmt.Errorf("received an invalid snapshot: %w", err),
			advice{"No snapshot was saved.", "Try again. If the error persists, check the disk of this machine."}}
	}

	if name == standardStream {
		if _, err := c.stdout.Write(data); err != nil {
			return printed(err)
		}
		c.stdout = p.stderr // the summary must not follow the snapshot
	} else {
		stored, err := backups.Store(name, data, saved)
		if err != nil {
			return storeFault(err)
		}
		result.File, result.SetAside = stored.File, stored.SetAside
	}

	if result.SetAside != "" {
		fmt.Fprintf(p.stderr, "ticketing: the previous file may be the backup of another cluster, or from before a loss of data: kept it as %s\n", printable(result.SetAside))
	}
	warnIfIncomplete(p, result)
	return c.show(result, fmt.Sprintf("saved %s: %d bytes, %s", printable(result.File), result.Bytes, result.contentText()))
}

func warnIfIncomplete(p *program, file snapshotJSON) {
	if file.RecordsLost {
		fmt.Fprintln(p.stderr, `ticketing: this snapshot is from after a loss of data, and lacks the earlier records. Keep the older backups, and see "ticketing status".`)
	}
}

// standardStream is the file name for standard input and output.
const standardStream = "-"

// snapshotJSON is the output of snapshot save --json.
type snapshotJSON struct {
	File  string `json:"file"`
	Bytes int    `json:"bytes"`
	// snapshotContent is nil if the format is newer than this program.
	*snapshotContent
	Level       uint32 `json:"level"`
	RecordsLost bool   `json:"records_lost,omitempty"`
	SetAside    string `json:"set_aside,omitempty"`
}

// snapshotContent is what only a program that knows a snapshot's format can say about it.
type snapshotContent struct {
	Held    int    `json:"held"`
	Next    string `json:"next_token"`
	Cooling int    `json:"cooling,omitempty"`
}

func (s snapshotJSON) contentText() string {
	if s.snapshotContent == nil {
		return fmt.Sprintf("checksum verified. Its format %d is newer than this program, which can't count its locks or restore it.", s.Level)
	}
	return fmt.Sprintf("locks held: %d%s, next token: %s", s.Held, coolingText(s.Cooling), s.Next)
}

// describeSnapshot decodes a snapshot completely and returns its properties. It fails if the snapshot is
// damaged. Of a newer format, it verifies only the checksum, so that backups go on after an upgrade of the servers.
func describeSnapshot(file string, data []byte) (snapshotJSON, error) {
	s := snapshotJSON{File: file, Bytes: len(data), RecordsLost: backups.ProvenanceOf(data).Lost}
	m, err := lock.ReadBackup(bytes.NewReader(data))
	if errors.Is(err, lock.ErrTooNew) {
		s.Level, err = lock.VerifyBackup(data)
		return s, err
	}
	if err != nil {
		return snapshotJSON{}, err
	}
	s.Level = m.Level()
	s.snapshotContent = &snapshotContent{m.Held(), strconv.FormatUint(m.NextToken(), 10), m.Summary().Cooling}
	return s, nil
}

// receiveSnapshot requests an action that answers with a snapshot.
func receiveSnapshot(ctx context.Context, r *remote, action string, of fields) ([]byte, error) {
	body, err := json.Marshal(of)
	if err != nil {
		return nil, err
	}
	var data []byte
	request := &adminclient.Request{Path: "/actions/" + action, Body: body, Transfer: true}
	err = r.Ask(ctx, request, func(snapshot io.Reader) (err error) {
		data, err = io.ReadAll(io.LimitReader(snapshot, node.MaxBackup))
		if err != nil {
			return fmt.Errorf("snapshot interrupted after %d bytes: %w", len(data), err)
		}
		return nil
	})
	return data, err
}

func storeFault(err error) error {
	remedy := "Check the directory and its disk, and try again."
	if errors.Is(err, backups.ErrRecordsLost) {
		remedy = `Save to a new file. "ticketing status" says how to get the records back.`
	}
	return &fault{exitError, fmt.Errorf("store the snapshot: %w", err), advice{"No snapshot was saved.", remedy}}
}

// gracePeriod is the time without grants after a restore or a recovery, for the help.
var gracePeriod = fmt.Sprintf("%.0fs", replica.GracePeriod.Seconds())

// waiver is the value that --without-grace-period requires.
const waiver = api.Waiver

// gracePeriodFlag is --without-grace-period.
type gracePeriodFlag struct{ words string }

func (q *gracePeriodFlag) add(cmd *cobra.Command) {
	textVar(cmd.Flags(), &q.words, "without-grace-period", waiver,
		"grant locks at once; the value confirms that no client still uses an old lock")
}

// waived reports whether the grace period is omitted. It fails if the flag has a wrong value.
func (q *gracePeriodFlag) waived(cmd *cobra.Command) (bool, error) {
	if given := cmd.Flags().Changed("without-grace-period"); given && q.words != waiver {
		return false, usageFault(cmd, fmt.Errorf("--without-grace-period requires confirmation, because a key could be held twice: if no client still uses an old lock, set --without-grace-period %s", waiver))
	} else if !given {
		return false, nil
	}
	return true, nil
}

// gracePeriodText returns the sentence about the grace period after a restore or a recovery.
func gracePeriodText(waived bool) string {
	if waived {
		return "Locks are granted at once, without a grace period."
	}
	return "Grace period: no locks are granted for " + gracePeriod + ". Acquires fail as busy; releases work."
}

func newSnapshotRestore(p *program) *cobra.Command {
	var grace gracePeriodFlag
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a snapshot into a new or emptied cluster",
		Args:  exactArgs("FILE"),
	}
	grace.add(cmd)
	reason := reasonFlag(cmd)
	return remoteCommand(p, cmd, func(ctx context.Context, c *call) error {
		waive, err := grace.waived(cmd)
		if err != nil {
			return err
		}
		data, err := readSnapshot(p, c.args[0])
		var file snapshotJSON
		if err == nil {
			file, err = describeSnapshot(c.args[0], data)
		}
		if err != nil {
			return &fault{exitError, fmt.Errorf("invalid snapshot file %s: %w", c.args[0], err),
				advice{"Nothing was restored.", "Use a complete file from \"ticketing snapshot save\"."}}
		}
		if file.snapshotContent == nil {
			return &fault{exitError, fmt.Errorf("snapshot file %s: format %d: %w", c.args[0], file.Level, lock.ErrTooNew),
				advice{"Nothing was restored. The file is intact.", "Use the version of the server that has written it, or a later one, for this command and for the new cluster."}}
		}
		var result api.Restored
		query := url.Values{"reason": {reason()}}
		if waive {
			query.Set("without_grace_period", "1")
		}
		request := &adminclient.Request{
			Path: "/actions/restore-snapshot", Query: query, Body: data, Kind: "application/octet-stream", Change: true, Transfer: true,
		}
		err = c.Ask(ctx, request, adminclient.Decode(&result))
		if adminclient.IsNoLeader(err) { // an empty node may have spent the time for retries on starting the cluster
			err = c.Ask(ctx, request, adminclient.Decode(&result))
		}
		if err != nil {
			return err
		}
		warnIfIncomplete(p, file)
		if result.RollbackEnded {
			fmt.Fprintln(p.stderr, "ticketing: the restore raised the feature level. "+rollbackEnded)
		}
		if result.Revision > 0 {
			fmt.Fprintf(p.stderr, restoredCredentials, result.Revision)
		}
		text := fmt.Sprintf("restored %s: locks held: %d%s", printable(file.File), file.Held, coolingText(file.Cooling))
		return c.show(restoredJSON{file, waive, result.Revision, result.Replaced}, text+"\n"+replacedText(result)+gracePeriodText(waive))
	})
}

// replacedText returns the line about the state that a restore has replaced, or "".
func replacedText(r api.Restored) string {
	if r.Replaced == "" {
		return ""
	}
	machine := "the server"
	if r.Node != "" {
		machine = "node " + r.Node
	}
	return fmt.Sprintf("The state from before the restore is in %s on %s. Jobs that succeeded in it can run again.\n", printable(r.Replaced), printable(machine))
}

// restoredCredentials is a warning, because no node can notice that it was installed from an outdated bundle.
const restoredCredentials = `ticketing: a snapshot has no credentials: those of revision %d of the bundle are in effect.
  If the bundle has a later revision, the credentials that it has revoked work again.
  Run "ticketing apply" with the newest bundle before the clients return.
`

// restoredJSON is the output of snapshot restore --json.
type restoredJSON struct {
	snapshotJSON
	Waived   bool   `json:"grace_period_waived"`
	Revision int    `json:"revision,omitempty"`
	Replaced string `json:"replaced,omitempty"`
}

// readSnapshot reads a snapshot file into memory. So the file can't change between the check and the
// transfer.
func readSnapshot(p *program, name string) ([]byte, error) {
	if name == standardStream {
		return io.ReadAll(io.LimitReader(p.stdin, node.MaxBackup))
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errors.New("not a regular file")
	}
	if info.Size() > node.MaxBackup {
		return nil, fmt.Errorf("file too large: %d bytes, the limit is %d", info.Size(), node.MaxBackup)
	}
	return io.ReadAll(io.LimitReader(file, node.MaxBackup))
}
