package instance

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

// socketCheck is how often a server looks for the file of its local socket.
const socketCheck = time.Second

// keepSocket opens the local socket again whenever its file is gone or other users can reach it, until ctx ends. In a container,
// the file is in the data directory, and "ticketing snapshot save" is needed most after that was emptied.
func keepSocket(ctx context.Context, local net.Listener, port string, serve func(net.Listener)) {
	ticker := wakeup.NewTicker(socketCheck)
	defer ticker.Stop()
	name := local.Addr().String()
	own, _ := os.Stat(name) // without a result, the first check replaces the socket
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		found, err := os.Stat(name)
		isLost := errors.Is(err, fs.ErrNotExist) || err == nil && !os.SameFile(own, found)
		if !isLost && !isShared(filepath.Dir(name)) {
			continue
		}

		next, err := access.ListenLocal(ctx, port)
		if err != nil {
			continue // its directory may come back
		}
		local.(*net.UnixListener).SetUnlinkOnClose(false) // the name is now that of next
		local.Close()
		local = next
		own, _ = os.Stat(name)
		serve(privateListener{local})
	}
}

// privateListener is a local socket that turns everyone away while other users can reach it. Each connection has the admin role,
// and would keep it after keepSocket has repaired the directory.
type privateListener struct{ net.Listener }

// Accept implements net.Listener.
func (l privateListener) Accept() (net.Conn, error) {
	dir := filepath.Dir(l.Addr().String())
	for {
		c, err := l.Listener.Accept()
		if err != nil || !isShared(dir) {
			return c, err
		}
		c.Close()
	}
}

// isShared reports whether a file's mode gives its group or other users any access. Windows has no such modes.
func isShared(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().Perm()&0o077 != 0 && runtime.GOOS != "windows"
}
