package appliance

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/internal/bounded"
	"github.com/ticketing-io/ticketing/internal/volume"
)

// Paths on the appliance.
const (
	configureSocket = "/run/appliance-configure" // systemd runs Configure for each connection
	backupDir       = "/var/lib/ticketing-backup"
)

// Here reports whether this machine is an appliance.
func Here() bool {
	_, err := os.Stat(path(updateDir))
	return err == nil
}

// Manage returns the server's access to its appliance, or nil on other machines. reload makes the server read
// its files again, and returns the settings that need a restart.
func Manage(reload func() ([]string, error)) api.Appliance {
	if !Here() {
		return nil
	}
	return &manager{reload: reload}
}

type manager struct {
	reload func() ([]string, error)
	busy   sync.Mutex // so that a reload reads the files of only one volume
}

// Backups returns the directory of ticketing-backup.service.
func (*manager) Backups() fs.FS { return os.DirFS(path(backupDir)) }

// Configure has root store a volume, and reloads the server.
func (m *manager) Configure(ctx context.Context, image []byte) (api.Configured, error) {
	if !m.busy.TryLock() {
		return api.Configured{}, rejected("another configuration is being applied")
	}
	defer m.busy.Unlock()
	conn, err := new(net.Dialer).DialUnix(ctx, "unix", nil, &net.UnixAddr{Name: path(configureSocket), Net: "unix"})
	if err != nil {
		return api.Configured{}, rejected("cannot reach the configuration service: " + err.Error())
	}
	defer conn.Close()
	o, err := send(conn, image)
	if err != nil {
		return api.Configured{}, unfinished(fmt.Errorf("no answer from the configuration service: %w", err))
	}
	if !o.Stored {
		return api.Configured{}, rejected(o.Error)
	}
	restart, err := m.reload()
	if o.Error != "" {
		err = errors.Join(err, errors.New(o.Error))
	}
	if err != nil {
		return api.Configured{}, unfinished(fmt.Errorf("the configuration is stored, but not fully applied: %w", err))
	}
	return api.Configured{Done: true, Changed: append([]string{}, o.Changed...), NeedRestart: append([]string{}, restart...)}, nil
}

// maxOutcome limits the answer of Configure, in bytes. An error can quote the volume, with escapes.
const maxOutcome = 8 * volume.MaxSize

// send passes a volume to Configure.
func send(conn *net.UnixConn, image []byte) (o outcome, err error) {
	if err := conn.SetDeadline(time.Now().Add(api.ConfigureTime)); err != nil {
		return o, err
	}
	_, err = conn.Write(image)
	if err = errors.Join(err, conn.CloseWrite()); err == nil {
		err = bounded.Records.ReadJSON(conn, maxOutcome, &o)
	}
	return o, err
}

func rejected(message string) error {
	return &answer.Problem{Status: http.StatusConflict, Code: answer.Rejected, Message: message, Hint: "Nothing was changed."}
}

func unfinished(err error) error {
	return &answer.Problem{Status: http.StatusBadGateway, Code: answer.Unknown, Message: err.Error(), Hint: "Send the same file again."}
}
