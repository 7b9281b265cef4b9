//go:build e2e

package mistakes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// As in the container image, the server has its admin socket in the data volume.
func TestAGroupWritableVolumeKeepsTheHealthCheckAndBackups(t *testing.T) {
	t.Parallel()
	if os.Getuid() != 0 {
		need.Missing(t, "root, to run a server with other user IDs")
	}
	n := testcluster.NewServer(t, "")
	volume := filepath.Join(n.Dir, "volume")
	n.Program, n.Variables = filepath.Join(n.Dir, "program"), []string{"XDG_RUNTIME_DIR=" + volume}
	n.Flags = append(n.Flags, "--data-dir", volume)
	const setUp = `chmod 755 . && install "$0" program && install -d -m 700 -o 65532 -g 65532 volume`
	testenv.Run(t, n.Dir, nil, "sh", "-c", setUp, testenv.Program(t))

	startAs := func(user string) {
		n.Wrapper = []string{need.Tool(t, "setpriv"), "--reuid", user, "--regid", "65532", "--clear-groups"}
		n.Start()
		n.AwaitReady()
	}
	openToGroup := func() {
		_ = exec.Command("chmod", "-R", "g+rwX", volume).Run() // a running server can delete a file meanwhile
	}
	wantWorking := func() {
		t.Helper()
		for _, command := range []string{"status --alive", "snapshot save -"} {
			line := slices.Concat(n.Wrapper, []string{n.Program}, strings.Fields(command), []string{"--admin", n.AdminURL})
			testenv.AwaitNoError(t, time.Minute, func() error {
				cmd := exec.Command(line[0], line[1:]...)
				cmd.Env, cmd.Dir = n.Variables, volume
				out, err := cmd.CombinedOutput()
				if err != nil {
					return fmt.Errorf("%s: %w: %s", command, err, out)
				}
				return nil
			})
		}
		info, err := os.Stat(filepath.Join(volume, "ticketing"))
		if err != nil || info.Mode().Perm() != 0o700 {
			t.Fatalf("the socket's directory: got %v, %v", info, err)
		}
	}

	startAs("65532")
	testenv.Run(t, n.Dir, nil, n.Program, "acquire", "held", "--lease=30s", "--wait", "60s", "--addr", n.Addr)
	openToGroup()
	wantWorking()
	for _, user := range []string{"65532", "65533"} {
		n.Kill()
		openToGroup()
		startAs(user)
		wantWorking()
	}
	n.AwaitLog("other users can access the audit log")
}
