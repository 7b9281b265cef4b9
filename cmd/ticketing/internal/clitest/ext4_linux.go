package clitest

import (
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// OwnMounts moves the test's goroutine, and all programs that it starts, into a mount namespace of its own.
// Its thread ends with the test.
func OwnMounts(t *testing.T) {
	t.Helper()
	NeedsRoot(t, "mkfs.ext4")
	if _, err := os.Stat("/dev/loop-control"); err != nil {
		t.Skip("needs loop devices")
	}
	runtime.LockOSThread()
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		t.Skip("needs a mount namespace:", err)
	}
	NoErrors(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
}

// RunTool runs a program, which must succeed, and returns its output.
func RunTool(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v: %s", name, args, err, out)
	}
	return string(out)
}

// FakeBoots returns a function that gives the programs of a test another boot ID. Call OwnMounts first.
func FakeBoots(t *testing.T) (reboot func()) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "boot_id")
	reboot = func() { NoErrors(t, os.WriteFile(file, []byte(rand.Text()), 0o644)) }
	reboot()
	NoErrors(t, unix.Mount(file, "/proc/sys/kernel/random/boot_id", "", unix.MS_BIND, ""))
	return reboot
}

// Ext4Disk is a real file system in an image.
type Ext4Disk struct {
	t          *testing.T
	Image, Dir string
}

// NewExt4Disk formats an image, and mounts it. Call OwnMounts first.
func NewExt4Disk(t *testing.T, image string, size int64) *Ext4Disk {
	t.Helper()
	d := &Ext4Disk{t, image, t.TempDir()}
	NoErrors(t, os.WriteFile(image, nil, 0o600), os.Truncate(image, size))
	RunTool(t, "mkfs.ext4", "-qF", "-b", "4096", image)
	if out, err := exec.Command("mount", "-o", "loop", image, d.Dir).CombinedOutput(); err != nil {
		t.Skipf("needs ext4 on a loop device: %v: %s", err, out)
	}
	t.Cleanup(func() { unix.Unmount(d.Dir, unix.MNT_DETACH) })
	return d
}

// Remount empties the page cache, as a reboot does.
func (d *Ext4Disk) Remount() {
	d.t.Helper()
	testenv.Await(d.t, "unmounting "+d.Dir, func() bool { return unix.Unmount(d.Dir, 0) == nil })
	RunTool(d.t, "mount", "-o", "loop", d.Image, d.Dir)
}

// CutPower stops the file system without writing its journal or any data.
func (d *Ext4Disk) CutPower() {
	d.t.Helper()
	const shutdown, noLogFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN and its flag
	var own, parent unix.Stat_t
	dir, err := os.Open(d.Dir)
	NoErrors(d.t, err)
	defer dir.Close()
	NoErrors(d.t, unix.Fstat(int(dir.Fd()), &own), unix.Stat(filepath.Dir(d.Dir), &parent))
	if own.Dev == parent.Dev {
		d.t.Fatalf("%s is not mounted", d.Dir) // never stop another file system
	}
	NoErrors(d.t, unix.IoctlSetPointerInt(int(dir.Fd()), shutdown, noLogFlush))
}
