package machine

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// attempts is how often the boot loader tries to start an update that was never confirmed.
const attempts = 3

// slots are the two partitions for root file systems, and the kernel images that start them. The ID of a partition
// is made from its content, and the command line in the kernel image names it.
type slots struct {
	kernelDir string                // directory of the kernel images
	running   string                // partition ID of the running system
	other     string                // device of the slot that is not in use
	setID     func(id string) error // changes the ID of that partition
}

// kernelName matches the names of kernel images. systemd-boot counts failed attempts in them.
var kernelName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^ticketing-([0-9.]+?)(\+[0-9-]+)?\.efi$`)
})

// install writes an update to the slot that is not in use. The next boot starts it. It fails without an effect on
// the running system.
func (s *slots) install(from io.Reader, key ed25519.PublicKey) (version string, err error) {
	current, others, err := s.kernels()
	if err != nil {
		return "", err
	}
	var kernel bytes.Buffer
	var accepted manifest
	slot, err := os.OpenFile(s.other, os.O_WRONLY, 0)
	if err != nil {
		return "", err
	}
	defer slot.Close()
	err = readUpdate(from, key, func(m manifest) error {
		accepted = m
		if err := checkNewer(m.version, current); err != nil {
			return err
		}
		for _, old := range others { // their root file system is about to be overwritten
			if err := os.Remove(filepath.Join(s.kernelDir, old)); err != nil {
				return err
			}
		}
		return nil
	}, &limited{&kernel, maxKernel}, slot)
	if err == nil {
		err = errors.Join(slot.Sync(), slot.Close())
	}
	if err == nil {
		err = s.setID(partitionID(accepted.hashes[rootFile]))
	}
	if err != nil {
		return "", err
	}
	name := fmt.Sprintf("ticketing-%s+%d.efi", accepted.version, attempts)
	// The boot loader ignores the temporary file, whose name doesn't end in .efi.
	return accepted.version, durable.WriteFile(filepath.Join(s.kernelDir, name), kernel.Bytes())
}

// limited is a writer that fails at a limit.
type limited struct {
	to   *bytes.Buffer
	size int
}

func (l *limited) Write(data []byte) (int, error) {
	if l.to.Len()+len(data) > l.size {
		return 0, fmt.Errorf("%w: the kernel image is too large", errInvalid)
	}
	return l.to.Write(data)
}

// kernels returns the version of the running kernel image, and the names of all others.
func (s *slots) kernels() (current string, others []string, err error) {
	files, err := os.ReadDir(s.kernelDir)
	if err != nil {
		return "", nil, err
	}
	for _, file := range files {
		data, err := os.ReadFile(filepath.Join(s.kernelDir, file.Name()))
		if err != nil {
			return "", nil, err
		}
		if m := kernelName().FindStringSubmatch(file.Name()); m != nil && bytes.Contains(data, []byte("root=PARTUUID="+s.running)) {
			current = m[1]
		} else {
			others = append(others, file.Name())
		}
	}
	if current == "" {
		return "", nil, fmt.Errorf("the running kernel is not in %s", s.kernelDir)
	}
	return current, others, nil
}

// partitionID returns the ID of the partition for a root file system with this SHA-256 hash.
func partitionID(hash string) string {
	return strings.Join([]string{hash[:8], hash[8:12], hash[12:16], hash[16:20], hash[20:32]}, "-")
}

var rootOption = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`root=PARTUUID=([0-9a-f-]+)`) })

// thisMachine returns the slots of the running appliance.
func thisMachine(ctx context.Context) (*slots, error) {
	command, err := os.ReadFile("/proc/cmdline")
	if err != nil {
		return nil, err
	}
	root := rootOption().FindSubmatch(command)
	if root == nil {
		return nil, errors.New("this machine is not a ticketing appliance")
	}
	s := &slots{kernelDir: "/efi/EFI/Linux", running: string(root[1])}
	inUse, err := filepath.EvalSymlinks("/dev/disk/by-partuuid/" + s.running)
	if err != nil {
		return nil, err
	}
	for _, slot := range []string{"a", "b"} {
		device, err := filepath.EvalSymlinks("/dev/disk/by-partlabel/ticketing-" + slot)
		if err != nil {
			return nil, err
		}
		if device != inUse {
			s.other = device
		}
	}
	s.setID = func(id string) error { return setPartitionID(ctx, s.other, id) }
	return s, nil
}

// setPartitionID changes the ID of a partition on a disk that is in use.
func setPartitionID(ctx context.Context, device, id string) error {
	entry, err := filepath.EvalSymlinks("/sys/class/block/" + filepath.Base(device))
	if err != nil {
		return err
	}
	number, err := os.ReadFile(filepath.Join(entry, "partition"))
	if err != nil {
		return err
	}
	disk := "/dev/" + filepath.Base(filepath.Dir(entry))
	out, err := exec.CommandContext(ctx, "sfdisk", "--no-reread", "--no-tell-kernel", "--part-uuid", disk, strings.TrimSpace(string(number)), id).CombinedOutput()
	if err != nil {
		return fmt.Errorf("change the ID of %s: %w: %s", device, err, out)
	}
	return nil
}
