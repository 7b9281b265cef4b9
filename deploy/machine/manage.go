package machine

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/deploy/bundle/volume"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// Paths on the appliance.
const (
	configureSocket = "/run/appliance-configure" // systemd runs Configure for each connection
	backupDir       = backups.Dir
)

// Paths in a node's directory of the bundle.
const (
	volumeFile  = "appliance.iso"
	nodeKeyFile = "tls/node-key.pem"
)

// Here reports whether this machine is an appliance.
func Here() bool {
	_, err := os.Stat(path(updateDir))
	return err == nil
}

// Machine is the server's access to its appliance. It implements api.Appliance and nodeconfig.Appliance.
type Machine struct {
	// Reload makes the server read its files again, and returns the settings that need a restart.
	Reload func(context.Context) ([]string, error)
	// Undoes is nodeconfig.Manager.Undoes.
	Undoes func(files map[string][]byte) ([]string, error)
	// ConfigFile is the server's configuration file.
	ConfigFile string

	busy       sync.Mutex // so that a reload reads the files of only one volume
	collecting sync.Mutex // held while a support archive is created
}

var errBusy = nodeconfig.Rejected("another configuration is being applied")

// Backups returns the directory of ticketing-backup.service.
func (*Machine) Backups() fs.FS { return os.DirFS(path(backupDir)) }

// uploadedFiles returns the files of an upload. These must include the node's key, which shows that the sender has the
// bundle. Otherwise root would keep the installed key, and a stolen admin session could replace all credentials.
func uploadedFiles(image []byte) (map[string][]byte, error) {
	v, err := volume.Read(bytes.NewReader(image))
	if err != nil {
		return nil, err
	}
	if len(v.Files[nodeKeyFile]) == 0 {
		return nil, errors.New("this file lacks the node's key: upload the appliance.iso of a complete bundle, or use ticketing apply")
	}
	return v.Files, nil
}

// Configure has root store a volume, and reloads the server. Unless mayUndo is true, it refuses a volume that would undo
// changes, and lists them.
func (m *Machine) Configure(ctx context.Context, image []byte, mayUndo bool) (apitypes.Configured, error) {
	if !m.busy.TryLock() {
		return apitypes.Configured{}, errBusy
	}
	defer m.busy.Unlock()

	files, err := uploadedFiles(image)
	if err != nil {
		return apitypes.Configured{}, nodeconfig.Rejected(err.Error())
	}
	undone, err := m.Undoes(files)
	switch {
	case mayUndo: // only root decides
	case err != nil:
		return apitypes.Configured{}, nodeconfig.Rejected(withCure(err).Error())
	case undone != nil:
		refusal := nodeconfig.Rejected("this file lacks the node's latest changes")
		refusal = refusal.WithHint(answer.NothingChanged, "Send the file from the newest bundle.")
		refusal.Undoes = strings.Join(undone, "\n")
		return apitypes.Configured{}, refusal
	}

	o, err := storeAsRoot(ctx, image)
	if !o.Stored {
		return apitypes.Configured{}, err
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), apitypes.ConfigureTime) // storing may have used it up
	defer cancel()
	restart, reloadErr := m.Reload(ctx)
	if reloadErr != nil {
		err = notApplied(errors.Join(reloadErr, err))
	}
	if err != nil {
		return apitypes.Configured{}, err
	}
	changed := append([]string{}, o.Changed...)
	return apitypes.Configured{Done: true, Changed: changed, Undone: undone, NeedRestart: restart, NeedInstall: o.NeedBoot}, nil
}

// imageOf returns the volume of a request. A bundle without the node's keys has none, so the request's files become one.
func imageOf(request map[string][]byte) ([]byte, error) {
	if image, ok := request[volumeFile]; ok {
		return image, nil
	}
	return volume.Pack(request)
}

// Unpack returns the files that Install would pass to root.
func (*Machine) Unpack(request map[string][]byte) (map[string][]byte, error) {
	image, err := imageOf(request)
	if err != nil {
		return nil, err
	}
	v, err := volume.Read(bytes.NewReader(image))
	if err != nil {
		return nil, err
	}
	return v.Files, checkServices(v)
}

// NeedBoot returns the changed files that only setup installs.
func (*Machine) NeedBoot(files map[string][]byte) []string { return needBoot(files) }

// Install has root store the volume of a request.
func (m *Machine) Install(ctx context.Context, request map[string][]byte) (stored bool, err error) {
	if !m.busy.TryLock() {
		return false, errBusy
	}
	defer m.busy.Unlock()
	image, err := imageOf(request)
	if err != nil {
		return false, nodeconfig.Rejected(err.Error())
	}
	o, err := storeAsRoot(ctx, image)
	return o.Stored, err
}

// storeAsRoot passes a volume to the service that runs Configure. Its error is an *answer.Problem.
func storeAsRoot(ctx context.Context, image []byte) (outcome, error) {
	conn, err := new(net.Dialer).DialUnix(ctx, "unix", nil, &net.UnixAddr{Name: path(configureSocket), Net: "unix"})
	if err != nil {
		return outcome{}, nodeconfig.Rejected("cannot reach the configuration service: " + err.Error())
	}
	defer conn.Close()

	o, err := send(conn, image)
	switch {
	case err != nil:
		return outcome{}, nodeconfig.Unfinished(fmt.Errorf("no answer from the configuration service: %w", err))
	case !o.Stored:
		return o, nodeconfig.Rejected(o.Error)
	case o.Error != "":
		return o, notApplied(errors.New(o.Error))
	}
	return o, nil
}

func notApplied(err error) error {
	return nodeconfig.Unfinished(fmt.Errorf("the configuration is stored, but not fully applied: %w", err))
}

// maxOutcome limits the answer of Configure, in bytes. An error can quote the volume, with escapes.
const maxOutcome = 8 * volume.MaxSize

// MaxImageSize returns the size in bytes of the largest image for Configure.
func (*Machine) MaxImageSize() int { return volume.MaxSize }

// send passes a volume to Configure.
func send(conn *net.UnixConn, image []byte) (o outcome, err error) {
	if err := conn.SetDeadline(time.Now().Add(apitypes.ConfigureTime)); err != nil {
		return o, err
	}
	_, err = conn.Write(image)
	if err = errors.Join(err, conn.CloseWrite()); err == nil {
		err = safedecode.Records.ReadJSON(conn, maxOutcome, &o)
	}
	return o, err
}
