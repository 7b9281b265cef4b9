// Package volume implements the format of appliance.iso, the file that delivers a node's configuration to a machine that runs
// Ticketing's bootable image. It is an ISO 9660 image that contains one tar archive.
package volume

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
)

// MaxSize is the size of the largest volume in bytes. A usual one has less than a tenth of that.
const MaxSize = 1 << 20

// Label is the name by which an appliance finds its volume.
const Label = "TICKETING"

// NetworkFile has the static address of a node, for systemd-networkd.
const NetworkFile = "appliance.network"

const archiveName = "NODE.TAR"

// Image returns the volume with a tar archive.
func Image(archive []byte) []byte { return isoImage(Label, archiveName, archive) }

// Pack returns a volume with files, by their paths.
func Pack(files map[string][]byte) ([]byte, error) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(files[name])), Typeflag: tar.TypeReg})
		if err == nil {
			_, err = w.Write(files[name])
		}
		if err != nil {
			return nil, fmt.Errorf("pack %.80q: %w", name, err)
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	image := Image(archive.Bytes())
	if len(image) > MaxSize {
		return nil, fmt.Errorf("the files are too large for an appliance: the limit is %d bytes", MaxSize)
	}
	return image, nil
}

// Volume is the content of an image.
type Volume struct {
	ID    string            // SHA-256 hash of the archive, as sha256sum prints it
	Files map[string][]byte // by their paths, which are not checked
}

// Read reads an image that Image has made. It ignores what follows, because a disk can be larger.
func Read(from io.Reader) (Volume, error) {
	image, err := io.ReadAll(io.LimitReader(from, MaxSize))
	if err != nil {
		return Volume{}, err
	}
	const start = fileSector * sector
	if len(image) < start || !bytes.HasPrefix(image[descriptorSector*sector+40:], []byte(Label+" ")) {
		return Volume{}, errors.New("not the appliance.iso of a bundle")
	}
	entry := image[rootSector*sector+2*len(record("\x00", 0, 0, true)):] // after "." and ".."
	size := int64(binary.LittleEndian.Uint32(entry[10:]))
	if size > int64(len(image)-start) {
		return Volume{}, errors.New("appliance.iso is incomplete")
	}
	data := image[start:][:size]
	v := Volume{fmt.Sprintf("%x", sha256.Sum256(data)), map[string][]byte{}}
	for archive := tar.NewReader(bytes.NewReader(data)); ; {
		header, err := archive.Next()
		switch {
		case errors.Is(err, io.EOF):
			return v, nil
		case err != nil:
		case header.Size > size: // a sparse file
			err = errors.New("its files are larger than the archive")
		default:
			size -= header.Size
			v.Files[header.Name], err = io.ReadAll(archive)
		}
		if err != nil {
			return Volume{}, fmt.Errorf("appliance.iso is damaged: %w", err)
		}
	}
}
