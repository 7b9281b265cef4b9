// Package snapshotfile downloads a backup from a server, verifies it, and stores it in a file. The commands "ticketing snapshot"
// and "ticketing appliance" use it.
package snapshotfile

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/core/node"
)

// Save takes a new backup, and writes it to the command's FILE. The server counts the backup only after Save has confirmed that.
func Save(ctx context.Context, p *cli.Program, c *admincli.Call) error {
	request := &adminclient.Request{Path: "/actions/snapshot", Accept: backups.WillConfirm}
	result, err := download(ctx, p, c, request, admincli.Fields{"reason": "ticketing snapshot save"}, time.Now())
	if err != nil {
		return err
	}
	if err := confirm(ctx, c.Remote); err != nil {
		fmt.Fprintf(p.Stderr, "ticketing: the backup is stored, but the server could not be told, so it may report an older one: %s\n",
			cli.Printable(err.Error()))
	}
	return show(c, result)
}

// Fetch requests an action that answers with an existing backup, and writes that to the command's FILE.
func Fetch(ctx context.Context, p *cli.Program, c *admincli.Call, action string, of admincli.Fields, saved time.Time) error {
	result, err := download(ctx, p, c, &adminclient.Request{Path: "/actions/" + action}, of, saved)
	if err != nil {
		return err
	}
	return show(c, result)
}

func show(c *admincli.Call, result Summary) error {
	return c.Show(result, fmt.Sprintf("saved %s: %d bytes, %s", cli.Printable(result.File), result.Bytes, result.ContentText()))
}

// download receives a snapshot, verifies it, and stores it.
func download(
	ctx context.Context, p *cli.Program, c *admincli.Call, request *adminclient.Request, of admincli.Fields, saved time.Time,
) (Summary, error) {
	name := c.Args[0]
	if name == cli.StandardStream {
		p.KeepStdoutPrivate()
	}
	if _, err := os.Stat(filepath.Dir(name)); err != nil {
		return Summary{}, storeFault(err)
	}
	data, err := receiveSnapshot(ctx, c.Remote, request, of)
	if err != nil {
		return Summary{}, err
	}
	result, err := Describe(name, data)
	if err != nil {
		return Summary{}, cli.NewFault(exitcode.Error, fmt.Errorf("received an invalid snapshot: %w", err),
			"No snapshot was saved.", "Try again. If the error persists, check the disk of this machine.")
	}

	if name == cli.StandardStream {
		if err := writeToStream(c.Stdout, data); err != nil {
			return Summary{}, StreamFault(err)
		}
		c.Stdout = p.Stderr // the summary must not follow the snapshot
	} else {
		stored, err := backups.Store(name, data, saved)
		if err != nil {
			return Summary{}, storeFault(err)
		}
		result.File, result.SetAside = stored.File, stored.SetAside
		warnIfSetAside(p, stored)
	}
	WarnIfIncomplete(p, result)
	return result, nil
}

// writeToStream also flushes the data if the stream is redirected to a file, because some file systems report a full disk only then.
func writeToStream(stream io.Writer, data []byte) error {
	if _, err := stream.Write(data); err != nil {
		return err
	}
	file, isFile := stream.(*os.File)
	if !isFile {
		return nil
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return nil
	}
	return file.Sync()
}

// StreamFault explains that a snapshot could not be written to stdout. Unlike for other output, the command has then failed.
func StreamFault(err error) error {
	return cli.NewFault(exitcode.Error, fmt.Errorf("write the snapshot: %w", err),
		"The output is incomplete, so don't use it as a backup.", "Check where the output goes and its free space, and try again.")
}

func warnIfSetAside(p *cli.Program, stored backups.Stored) {
	if stored.SetAside == "" {
		return
	}
	why := "may be the backup of another cluster, or from before a loss of data"
	if stored.SameCluster {
		why = "has records that this backup lacks, as after the restore of an older backup or the rollback of a disk"
	}
	fmt.Fprintf(p.Stderr, "ticketing: the previous file %s: kept it as %s\n", why, cli.Printable(stored.SetAside))
}

// receiveSnapshot requests an action that answers with a snapshot.
func receiveSnapshot(ctx context.Context, r *admincli.Remote, request *adminclient.Request, of admincli.Fields) ([]byte, error) {
	body, err := json.Marshal(of)
	if err != nil {
		return nil, err
	}
	request.Body, request.Transfer = body, true
	var data []byte
	err = r.Ask(ctx, request, func(snapshot io.Reader) (err error) {
		data, err = io.ReadAll(io.LimitReader(snapshot, node.MaxBackup))
		if err != nil {
			return fmt.Errorf("snapshot interrupted after %d bytes: %w", len(data), err)
		}
		return nil
	})
	return data, err
}

// confirm tells the server that its snapshot is stored.
func confirm(ctx context.Context, r *admincli.Remote) error {
	request := &adminclient.Request{Path: backups.ConfirmPath, Body: []byte("{}"), Timeout: adminclient.RequestTimeout}
	return r.Ask(ctx, request, adminclient.Decode(new(json.RawMessage)))
}

func storeFault(err error) error {
	remedy := "Check the directory and its disk, and try again."
	if errors.Is(err, backups.ErrRecordsLost) {
		remedy = `Save to a new file. "ticketing status" says how to get the records back.`
	}
	return cli.NewFault(exitcode.Error, fmt.Errorf("store the snapshot: %w", err), "No snapshot was saved.", remedy)
}
