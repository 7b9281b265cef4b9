// Package snapshotfile downloads, verifies and stores backups, for the commands snapshot and appliance.
package snapshotfile

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/internal/backups"
)

// Fetch requests an action that answers with a snapshot, and writes it to the command's FILE.
func Fetch(ctx context.Context, p *cli.Program, c *admincli.Call, action string, of admincli.Fields, saved time.Time) error {
	name := c.Args[0]
	if _, err := os.Stat(filepath.Dir(name)); err != nil {
		return storeFault(err)
	}
	data, err := receiveSnapshot(ctx, c.Remote, action, of)
	if err != nil {
		return err
	}
	result, err := Describe(name, data)
	if err != nil {
		return cli.NewFault(exitcode.Error, fmt.Errorf("received an invalid snapshot: %w", err),
			"No snapshot was saved.", "Try again. If the error persists, check the disk of this machine.")
	}

	if name == cli.StandardStream {
		if _, err := c.Stdout.Write(data); err != nil {
			return cli.Printed(err)
		}
		c.Stdout = p.Stderr // the summary must not follow the snapshot
	} else {
		stored, err := backups.Store(name, data, saved)
		if err != nil {
			return storeFault(err)
		}
		result.File, result.SetAside = stored.File, stored.SetAside
	}

	if result.SetAside != "" {
		fmt.Fprintf(p.Stderr, "ticketing: the previous file may be the backup of another cluster, or from before a loss of data: kept it as %s\n", cli.Printable(result.SetAside))
	}
	WarnIfIncomplete(p, result)
	return c.Show(result, fmt.Sprintf("saved %s: %d bytes, %s", cli.Printable(result.File), result.Bytes, result.ContentText()))
}

// WarnIfIncomplete prints a warning if a snapshot is from after a loss of data.
func WarnIfIncomplete(p *cli.Program, file Summary) {
	if file.RecordsLost {
		fmt.Fprintln(p.Stderr, `ticketing: this snapshot is from after a loss of data, and lacks the earlier records. Keep the older backups, and see "ticketing status".`)
	}
}

// Summary is the output of snapshot save --json.
type Summary struct {
	File  string `json:"file"`
	Bytes int    `json:"bytes"`
	// Content is nil if the format is newer than this program.
	*Content
	Level       uint32 `json:"level"`
	RecordsLost bool   `json:"records_lost,omitempty"`
	SetAside    string `json:"set_aside,omitempty"`
}

// Content is what only a program that knows a snapshot's format can say about it.
type Content struct {
	Held    int    `json:"held"`
	Next    string `json:"next_token"`
	Cooling int    `json:"cooling,omitempty"`
}

// ContentText describes what the snapshot contains.
func (s Summary) ContentText() string {
	if s.Content == nil {
		return fmt.Sprintf("checksum verified. Its format %d is newer than this program, which can't count its locks or restore it.", s.Level)
	}
	return fmt.Sprintf("locks held: %d%s, next token: %s", s.Held, view.CoolingText(s.Cooling), s.Next)
}

// Describe decodes a snapshot completely and returns its properties. It fails if the snapshot is
// damaged. Of a newer format, it verifies only the checksum, so that backups go on after an upgrade of the servers.
func Describe(file string, data []byte) (Summary, error) {
	s := Summary{File: file, Bytes: len(data), RecordsLost: backups.ProvenanceOf(data).Lost}
	m, err := lock.ReadBackup(bytes.NewReader(data))
	if errors.Is(err, lock.ErrTooNew) {
		s.Level, err = lock.VerifyBackup(data)
		return s, err
	}
	if err != nil {
		return Summary{}, err
	}
	s.Level = m.Level()
	s.Content = &Content{m.Held(), strconv.FormatUint(m.NextToken(), 10), m.Summary().Cooling}
	return s, nil
}

// receiveSnapshot requests an action that answers with a snapshot.
func receiveSnapshot(ctx context.Context, r *admincli.Remote, action string, of admincli.Fields) ([]byte, error) {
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
	return cli.NewFault(exitcode.Error, fmt.Errorf("store the snapshot: %w", err), "No snapshot was saved.", remedy)
}
