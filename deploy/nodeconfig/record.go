package nodeconfig

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/base/durable"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// Paths in the data directory. They are hidden, so that no version takes them for the files of another program.
const (
	storeDir   = ".bundle"
	recordFile = "state.json" // in storeDir
	// twinFile is install.sh's copy of its stamp. The server deletes it when its record has the stamp.
	twinFile = ".installed"
	// receivedFile exists while received files or taken credentials are in effect. It shows the loss of the whole storeDir.
	receivedFile = ".received"
)

const (
	// recordFormat is the format that a node writes. Earlier ones only lack some fields.
	recordFormat = 3
	// maxRecord has room for eight files of maxFile in base64.
	maxRecord = 12 * maxFile
)

// record is what a node remembers about its configuration. Replacing its file is the only step that changes
// which received files are in effect.
type record struct {
	Format int `json:"format"`
	// Stamp and Installed identify the installation to which the rest belongs.
	Stamp     string `json:"stamp"`
	Installed string `json:"installed"` // the ID of its revision

	// Assumed is true if the node took an empty data directory for its first start, without proof.
	Assumed bool `json:"assumed,omitempty"`
	// Unconfirmed says why the node may accept credentials that were revoked.
	Unconfirmed string `json:"unconfirmed,omitempty"`

	Files []storedFile `json:"files,omitempty"`
	// Original is the installed SettingsFile before any edit on the machine.
	Original []byte `json:"original,omitempty"`
	// Lists has the tokens and the admin credentials, by the name of their file.
	Lists map[string]storedList `json:"lists,omitempty"`
	// Taken are credentials from another node, of a revision that follows that of the files. Lists includes them.
	// A pod has its credentials here whatever their source, and has no Lists.
	Taken *revision.Credentials `json:"taken,omitempty"`
	// Sent is the credentialDigest of an apply that found its files installed already.
	Sent string `json:"sent,omitempty"`
	// Pod is nil outside a pod.
	Pod *podRecord `json:"pod,omitempty"`

	// Previous has the values with which the node last started, for the settings that an apply or an installation
	// has changed since and that need a restart.
	Previous map[string]string `json:"previous,omitempty"`
	// Starting is true while the node tries to start with these changes.
	Starting bool `json:"starting,omitempty"`
	// Fallback says which settings the running node uses, and Returned why.
	Fallback fallback `json:"fallback,omitempty"`
	Returned string   `json:"returned,omitempty"`
}

// fallback names the settings that replace received ones with which a node can't start. The received tokens,
// credentials and certificates stay in effect, and so do the settings that decide about access.
type fallback string

const (
	noFallback        fallback = ""
	previousSettings  fallback = "previous"
	installedSettings fallback = "installed"
)

// storedFile is a received file. It is never changed.
type storedFile struct {
	Name   string `json:"name"`   // in the bundle
	Stored string `json:"stored"` // in storeDir
	Sum    string `json:"sum"`
	// Replaces is the sum that the installed file had when this one arrived.
	Replaces string `json:"replaces"`
}

// storedList is a list of credentials at the time of the last apply, or when the node took it from another.
type storedList struct {
	Merged    []byte `json:"merged"`    // as install.sh would have left the installed file
	Installed []byte `json:"installed"` // the installed file, to recognize later edits
}

var storedName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Z0-9]{8}-[a-z0-9._-]{1,80}$`)
})

func sumOf(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// parseRecord reads the content of recordFile. Root's commands read it too, so it can't name a file elsewhere.
func parseRecord(data []byte) (record, error) {
	var r record
	if err := safedecode.Settings.JSON(data, &r); err != nil {
		return record{}, err
	}
	if r.Format < 1 || r.Format > recordFormat {
		return record{}, fmt.Errorf("unsupported format %d", r.Format)
	}
	if len(r.Files) > maxFiles {
		return record{}, errors.New("too many files")
	}
	for _, f := range r.Files {
		if !Accepted(f.Name) || !storedName().MatchString(f.Stored) {
			return record{}, errors.New("invalid name of a file")
		}
	}
	return r, nil
}

// changesFiles reports whether the configuration differs from the installed one.
func (r *record) changesFiles() bool {
	return len(r.Files) > 0 || r.Fallback != noFallback || r.Taken != nil
}

// file returns the received file with a name.
func (r *record) file(name string) (storedFile, bool) {
	i := slices.IndexFunc(r.Files, func(f storedFile) bool { return f.Name == name })
	if i < 0 {
		return storedFile{}, false
	}
	return r.Files[i], true
}

// store is the data directory of a node.
type store string

func (s store) path(name string) string { return filepath.Join(string(s), storeDir, name) }

// readRecord returns the record, or nil if there is none.
func (s store) readRecord() (*record, error) {
	data, err := readLimited(s.path(recordFile), maxRecord)
	if err != nil || data == nil {
		return nil, err
	}
	r, err := parseRecord(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.path(recordFile), err)
	}
	return &r, nil
}

// readFiles returns the content of the received files, by their names in the bundle.
func (s store) readFiles(r *record) (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, f := range r.Files {
		data, err := readOptional(s.path(f.Stored))
		if err != nil {
			return nil, err
		}
		if sumOf(data) != f.Sum {
			return nil, fmt.Errorf("%s is missing or was changed", s.path(f.Stored))
		}
		files[f.Name] = data
	}
	return files, nil
}

// addFile stores a file under a new name. It has no effect until a record names it.
func (s store) addFile(name string, data []byte) (stored string, err error) {
	stored = rand.Text()[:8] + "-" + filepath.Base(name)
	return stored, s.write(stored, data)
}

func (s store) writeRecord(r *record) error {
	data, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return s.write(recordFile, append(data, '\n'))
}

func (s store) write(name string, data []byte) error {
	if err := s.makeDir(storeDir); err != nil {
		return err
	}
	return durable.WriteFile(s.path(name), data)
}

// makeDir creates a directory in the data directory, unless it exists.
func (s store) makeDir(name string) error {
	err := os.Mkdir(filepath.Join(string(s), name), 0o700)
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return durable.SyncDir(string(s))
}

// markReceived creates or deletes receivedFile.
func (s store) markReceived(received bool) error {
	switch {
	case received == s.hadReceived():
		return nil
	case received:
		return durable.WriteFile(filepath.Join(string(s), receivedFile), nil)
	}
	return os.Remove(filepath.Join(string(s), receivedFile))
}

func (s store) hadReceived() bool { return exists(filepath.Join(string(s), receivedFile)) }

// sweep deletes the files that none of the records names: old keys and tokens, and what a dry run or a
// power failure has left.
func (s store) sweep(keep ...*record) error {
	needed := map[string]bool{recordFile: true}
	for _, r := range keep {
		for _, f := range r.Files {
			needed[f.Stored] = true
		}
	}
	return sweepDir(s.path(""), needed)
}

// sweepDir deletes all files in a directory except the needed ones.
func sweepDir(dir string, needed map[string]bool) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		if !needed[entry.Name()] {
			err = errors.Join(err, os.Remove(filepath.Join(dir, entry.Name())))
		}
	}
	return err
}
