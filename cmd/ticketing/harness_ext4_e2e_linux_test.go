//go:build e2e

package main

import (
	"crypto/rand"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// ownMounts moves the test's goroutine, and all programs that it starts, into a mount namespace of its own.
// Its thread ends with the test.
func ownMounts(t *testing.T) {
	t.Helper()
	needsRoot(t, "mkfs.ext4")
	if _, err := os.Stat("/dev/loop-control"); err != nil {
		t.Skip("needs loop devices")
	}
	runtime.LockOSThread()
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		t.Skip("needs a mount namespace:", err)
	}
	noErrors(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
}

func noErrors(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func runTool(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v: %s", name, args, err, out)
	}
	return string(out)
}

// fakeBoots returns a function that gives the programs of a test another boot ID. Call ownMounts first.
func fakeBoots(t *testing.T) (reboot func()) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "boot_id")
	reboot = func() { noErrors(t, os.WriteFile(file, []byte(rand.Text()), 0o644)) }
	reboot()
	noErrors(t, unix.Mount(file, "/proc/sys/kernel/random/boot_id", "", unix.MS_BIND, ""))
	return reboot
}

// ext4Disk is a real file system in an image.
type ext4Disk struct {
	t          *testing.T
	image, dir string
}

// newExt4Disk formats an image, and mounts it. Call ownMounts first.
func newExt4Disk(t *testing.T, image string, size int64) *ext4Disk {
	t.Helper()
	d := &ext4Disk{t, image, t.TempDir()}
	noErrors(t, os.WriteFile(image, nil, 0o600), os.Truncate(image, size))
	runTool(t, "mkfs.ext4", "-qF", "-b", "4096", image)
	if out, err := exec.Command("mount", "-o", "loop", image, d.dir).CombinedOutput(); err != nil {
		t.Skipf("needs ext4 on a loop device: %v: %s", err, out)
	}
	t.Cleanup(func() { unix.Unmount(d.dir, unix.MNT_DETACH) })
	return d
}

// remount empties the page cache, as a reboot does.
func (d *ext4Disk) remount() {
	d.t.Helper()
	testenv.Await(d.t, "unmounting "+d.dir, func() bool { return unix.Unmount(d.dir, 0) == nil })
	runTool(d.t, "mount", "-o", "loop", d.image, d.dir)
}

// cutPower stops the file system without writing its journal or any data.
func (d *ext4Disk) cutPower() {
	d.t.Helper()
	const shutdown, noLogFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN and its flag
	var own, parent unix.Stat_t
	dir, err := os.Open(d.dir)
	noErrors(d.t, err)
	defer dir.Close()
	noErrors(d.t, unix.Fstat(int(dir.Fd()), &own), unix.Stat(filepath.Dir(d.dir), &parent))
	if own.Dev == parent.Dev {
		d.t.Fatalf("%s is not mounted", d.dir) // never stop another file system
	}
	noErrors(d.t, unix.IoctlSetPointerInt(int(dir.Fd()), shutdown, noLogFlush))
}
