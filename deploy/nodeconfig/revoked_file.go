package nodeconfig

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/durable"
	"github.com/ticketing-io/ticketing/internal/base/markerfile"
)

const (
	// revokedFile lies beside the configuration file, and has a revocation on each line. A line that a crash has
	// damaged matches no token.
	revokedFile = "revoked"
	// applianceRevokedFile is its path from an appliance's /etc/ticketing. That directory is replaced by each change,
	// and deleted by a factory reset.
	applianceRevokedFile = "../../var/lib/ticketing-revoked/" + revokedFile

	formatPrefix  = "format "
	revokedFormat = formatPrefix + "1\n"
	// maxRevokedFile is its size in bytes, which suffices for 800 tokens.
	maxRevokedFile = markerfile.MaxSize
)

func (in installation) revokedPath() string {
	if in.isAppliance() {
		return in.path(applianceRevokedFile)
	}
	return in.path(revokedFile)
}

// readRevokedFile returns the content of revokedFile, or nil if there is none.
func (in installation) readRevokedFile() ([]byte, error) {
	data, err := markerfile.File{Path: in.revokedPath()}.Read()
	if bytes.HasPrefix(data, []byte(formatPrefix)) && !bytes.HasPrefix(data, []byte(revokedFormat)) {
		return nil, fmt.Errorf("%s has the format of a newer version", in.revokedPath())
	}
	return data, err
}

func (in installation) readRevocations() (list []revocation, err error) {
	data, err := in.readRevokedFile()
	for line := range strings.Lines(string(data)) {
		fields := strings.Fields(line)
		if len(fields) == 3 && strings.HasSuffix(line, "\n") {
			list = append(list, revocation{fields[0], fields[1], fields[2]})
		}
	}
	return list, err
}

// writeRevocations stores as much of a list as fits. It creates the file only if needsFile is true, because
// the directory may be read-only, or part of the bundle itself.
func (in installation) writeRevocations(list []revocation, needsFile bool) error {
	path := in.revokedPath()
	needsFile = needsFile || in.isAppliance() && exists(filepath.Dir(path))
	if !needsFile && !exists(path) {
		return nil
	}

	text := []byte(revokedFormat)
	for _, r := range list {
		line := fmt.Sprintln(r.credential, r.cluster, r.revision)
		if len(text)+len(line) > maxRevokedFile {
			break
		}
		text = append(text, line...)
	}
	stored, err := in.readRevokedFile()
	isUnchanged := bytes.Equal(stored, text) || len(stored) == 0 && len(list) == 0
	if err != nil || isUnchanged {
		return err
	}

	if !exists(path) {
		err = errors.Join(os.WriteFile(path, nil, 0o640), durable.SyncDir(filepath.Dir(path)))
	}
	if err != nil {
		return err
	}
	return markerfile.File{Path: path}.Write(text)
}
