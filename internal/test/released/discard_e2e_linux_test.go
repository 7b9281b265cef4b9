//go:build e2e

package released_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// machine prepares a shell to run the real scripts on the directory $1 as if it were the root. Commands that
// would reach beyond it do nothing.
const machine = `
deploy=$PWD/../../../deploy ticketing=$2
cd "$1"
export DESTDIR=$1 DPKG_ROOT=$1 rootmnt=$1 PATH=$1/bin:$PATH
mkdir bin
for name in mount umount udevadm hostname e2fsck systemctl; do ln -s /bin/true bin/$name; done
"$ticketing" on-appliance setup etc/ticketing
`

// A server that has never granted a lock causes no grace period.
func TestDiscardingLocksStartsTheGracePeriod(t *testing.T) {
	t.Parallel()
	current := testenv.Program(t)
	for _, way := range []struct {
		name, script string
		next         func(*testing.T, string) servers
	}{
		{"first bundle", `
			"$ticketing" generate init --host 192.0.2.1 --host 192.0.2.2 --host 192.0.2.3 --target appliance
			"$ticketing" generate render cluster.toml
			mkdir -p dev/disk/by-label/TICKETING run/appliance/volume
			tar -cf run/appliance/volume/node.tar -C locks/nodes/a .
			"$deploy/appliance/files/usr/lib/appliance/setup" || { cat run/appliance/log; exit 1; }
			test -e var/lib/ticketing.before/node.json`, newCluster},
		{"factory reset", `
			touch var/factory-reset
			grep -v /scripts/functions "$deploy/appliance/initramfs-tools/scripts/init-bottom/appliance" | sh -e
			test ! -e var/factory-reset`, newSingle},
		{"purge", `sh "$deploy/packaging/scripts/postremove.sh" purge`, newSingle},
	} {
		for _, before := range []string{"used", "unused", "old"} {
			t.Run(way.name+"/"+before, func(t *testing.T) {
				program := current
				if before == "old" {
					program = released.Program(t, released.Latest)
				}
				root := t.TempDir()
				data := filepath.Join(root, "var/lib/ticketing")
				single := newSingle(t, data)
				single.start(program)
				if before != "unused" {
					must(t, program, single.args("acquire", "job", "--lease", "250s")...)
				}
				single[0].Kill()
				must(t, "sh", "-ec", machine+way.script, "sh", root, current)
				if _, err := os.Stat(filepath.Join(data, "log")); err == nil {
					t.Fatal("the log is still there")
				}
				next := way.next(t, data)
				next.start(current)
				if before == "unused" {
					next.acquire(t, current)
					return
				}
				next.awaitAdmin(t, "grace period", "status")
				if token, err := try(t, current, next.args("acquire", "job", "--lease=30s", "--try")...); err == nil || !strings.Contains(err.Error(), "Nothing was acquired") {
					t.Errorf("acquire of the discarded lock: got %q, %v", token, err)
				}
			})
		}
	}
}
