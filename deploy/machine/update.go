package machine

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/durable"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// An update is a tar archive of these files, in this order. The manifest has the version and the hashes of the
// other files, and its signature comes first. deploy/appliance/build.sh writes it.
const (
	signatureFile = "manifest.sig"
	manifestFile  = "manifest"
	kernelFile    = "kernel.efi"
	rootFile      = "root.squashfs"
)

const (
	maxManifest = 4 << 10
	maxKernel   = 128 << 20
)

// errInvalid means that a file is damaged, or not signed with the key of this appliance.
var errInvalid = errors.New("invalid update")

// publicKey reads the key that must have signed updates.
func publicKey(file string) (ed25519.PublicKey, error) {
	data, err := input.ReadPEM(file)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(data)
	if block == nil {
		return nil, fmt.Errorf("no PEM public key in file: %s", file)
	}
	key, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	public, ok := key.(ed25519.PublicKey)
	if !ok {
		return nil, fmt.Errorf("not an Ed25519 key: %s", file)
	}
	return public, nil
}

// manifest describes a verified update.
type manifest struct {
	version string
	hashes  map[string]string // of the files, as hexadecimal digits
}

// readUpdate verifies an update. It copies the kernel and the root file system while it reads them, so the
// copies are only valid if it returns no error. Before it copies anything, it calls accept.
func readUpdate(from io.Reader, key ed25519.PublicKey, accept func(manifest) error, kernel, root io.Writer) error {
	archive := tar.NewReader(from)
	signature, err := readPart(archive, signatureFile, ed25519.SignatureSize)
	if err != nil {
		return err
	}
	text, err := readPart(archive, manifestFile, maxManifest)
	if err != nil {
		return err
	}
	if !ed25519.Verify(key, text, signature) {
		return fmt.Errorf("%w: not signed with the key of this appliance", errInvalid)
	}
	m, err := parseManifest(text)
	if err != nil {
		return err
	}
	if err := accept(m); err != nil {
		return err
	}
	if err := copyPart(archive, kernelFile, m, kernel); err != nil {
		return err
	}
	return copyPart(archive, rootFile, m, root)
}

// BuildOf returns the build that an update names, without verifying the update.
func BuildOf(update io.Reader) (string, error) {
	archive := tar.NewReader(update)
	if err := nextPart(archive, signatureFile); err != nil {
		return "", err
	}
	text, err := readPart(archive, manifestFile, maxManifest)
	if err != nil {
		return "", err
	}
	m, err := parseManifest(text)
	return m.version, err
}

// nextPart moves to the next file of an archive, which must have this name.
func nextPart(archive *tar.Reader, name string) error {
	header, err := archive.Next()
	if err != nil {
		return fmt.Errorf("%w: cannot read %s: %w", errInvalid, name, err)
	}
	if header.Name != name {
		return fmt.Errorf("%w: found %q instead of %s", errInvalid, header.Name, name)
	}
	return nil
}

func readPart(archive *tar.Reader, name string, limit int64) ([]byte, error) {
	if err := nextPart(archive, name); err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(archive, limit))
}

func copyPart(archive *tar.Reader, name string, m manifest, to io.Writer) error {
	if err := nextPart(archive, name); err != nil {
		return err
	}
	hash := sha256.New()
	if _, err := io.Copy(io.MultiWriter(hash, to), archive); err != nil {
		return fmt.Errorf("copy %s: %w", name, err)
	}
	if hex.EncodeToString(hash.Sum(nil)) != m.hashes[name] {
		return fmt.Errorf("%w: %s is damaged", errInvalid, name)
	}
	return nil
}

// parseManifest reads lines of a name and a value.
func parseManifest(text []byte) (manifest, error) {
	m := manifest{hashes: map[string]string{}}
	for lines := bufio.NewScanner(bytes.NewReader(text)); lines.Scan(); {
		name, value, _ := strings.Cut(lines.Text(), " ")
		if name == "version" {
			m.version = value
		} else {
			m.hashes[name] = value
		}
	}
	if _, err := parseVersion(m.version); err != nil {
		return m, fmt.Errorf("%w: %w", errInvalid, err)
	}
	return m, nil
}

// parseVersion returns the numbers of a version such as 1.2.0, which may be followed by a build number.
func parseVersion(text string) (numbers []int, err error) {
	for part := range strings.SplitSeq(text, ".") {
		n, err := strconv.Atoi(part)
		if err != nil || n < 0 {
			return nil, fmt.Errorf("invalid version %q", text)
		}
		numbers = append(numbers, n)
	}
	return numbers, nil
}

// checkNewer returns an error unless a version is higher than the current one. systemd-boot always starts the
// highest version.
func checkNewer(version, current string) error {
	a, err := parseVersion(version)
	if err != nil {
		return err
	}
	b, err := parseVersion(current)
	if err == nil && slices.Compare(a, b) <= 0 {
		err = fmt.Errorf("version %s is not newer than the running version %s", version, current)
	}
	return err
}

// receive verifies an update and stores it in a directory, where a service of the machine finds it. It rejects
// versions that are not newer than the current one.
func receive(from io.Reader, key ed25519.PublicKey, dir, current string) error {
	return durable.Replace(filepath.Join(dir, updateName), func(file *os.File) error {
		all := io.TeeReader(io.LimitReader(from, apitypes.MaxUpdate), file)
		return readUpdate(all, key, func(m manifest) error { return checkNewer(m.version, current) }, io.Discard, io.Discard)
	})
}

// Paths on the appliance.
const (
	updateDir  = "/var/lib/ticketing-update" // systemd creates it for the server
	updateName = "update"                    // of a received update there
	updateKey  = "/usr/share/ticketing/update-key.pem"
)

// Updates returns the function that receives updates, or nil if this machine is not an appliance. An update must be
// newer than the running build, or than the version of this program if the build is unknown.
func Updates(version string) func(io.Reader) error {
	if !Here() {
		return nil
	}
	return func(from io.Reader) error {
		if restartState() == restartWaiting {
			return errRestarting
		}
		key, err := publicKey(path(updateKey))
		if err != nil {
			return err
		}
		return receive(from, key, path(updateDir), cmp.Or(readBuild(buildFile), version))
	}
}

// InstallReceived installs the update that the server has received, and returns its version.
func InstallReceived(ctx context.Context) (version string, err error) {
	return withProgress(func() (string, error) { return installReceived(ctx) })
}

func installReceived(ctx context.Context) (version string, err error) {
	name := filepath.Join(updateDir, updateName)
	file, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer file.Close()
	if err := os.Remove(name); err != nil { // one attempt for each update
		return "", err
	}
	// The server could have been attacked, so its check of the signature is not enough.
	key, err := publicKey(updateKey)
	if err != nil {
		return "", err
	}
	slots, err := thisMachine(ctx)
	if err != nil {
		return "", err
	}
	return slots.install(file, key)
}
