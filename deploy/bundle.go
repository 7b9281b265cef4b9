package deploy

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// Permissions in a bundle.
const (
	modeOpen   fs.FileMode = 0o644
	modeSecret fs.FileMode = 0o600
	modeScript fs.FileMode = 0o755
	modeDir    fs.FileMode = 0o700 // of all directories, because they contain client names
)

// File is one file of a bundle.
type File struct {
	Path string // relative to the bundle, with slashes
	Mode fs.FileMode
	Data []byte
}

// Secret reports whether only the owner may read the file.
func (f *File) Secret() bool { return f.Mode&0o077 == 0 }

// Bundle is the set of files that Render creates.
type Bundle struct {
	Files []File // sorted by Path
	Notes []Note // notes about the Spec
	// Warnings name the edited files that keep a change from the nodes. Their texts have several lines.
	Warnings []Note

	before []byte // manifest of the bundle in Options.Keep

	caKeysDir string // Options.CAKeys
	caKeys    []File // belong there

	moves []move
}

// move is a file that Write renames first. No manifest lists it, so it would otherwise stay where a render finds it.
type move struct{ from, to string }

// put adds or replaces a file.
func (b *Bundle) put(name string, mode fs.FileMode, data []byte) {
	i, found := b.find(name)
	if !found {
		b.Files = slices.Insert(b.Files, i, File{})
	}
	b.Files[i] = File{name, mode, data}
}

// with returns a copy of the bundle, which may be nil, with a secret file added or replaced.
func (b *Bundle) with(name string, secret []byte) *Bundle {
	other := &Bundle{}
	if b != nil {
		other.Files = slices.Clone(b.Files)
	}
	other.put(name, modeSecret, secret)
	return other
}

func (b *Bundle) find(name string) (int, bool) {
	return slices.BinarySearchFunc(b.Files, name, func(f File, name string) int { return strings.Compare(f.Path, name) })
}

// File returns the content of a file, or nil if it doesn't exist.
func (b *Bundle) File(name string) []byte {
	if b == nil {
		return nil
	}
	if i, ok := b.find(name); ok {
		return b.Files[i].Data
	}
	return nil
}

// text returns the content of a file as servers and clients read it, or nil if it doesn't exist.
func (b *Bundle) text(name string) []byte {
	data := b.File(name)
	text, err := input.Decode(data)
	switch {
	case data == nil || err != nil:
		return data
	case path.Ext(name) == ".pem":
		return input.CleanPEM(text)
	}
	return text
}

// below returns the names of the directories in a directory.
func (b *Bundle) below(folder string) (names []string) {
	if b == nil {
		return nil
	}
	for i := range b.Files {
		rest, ok := strings.CutPrefix(b.Files[i].Path, folder+"/")
		if !ok {
			continue
		}
		name, _, isDirectory := strings.Cut(rest, "/")
		isNext := len(names) == 0 || names[len(names)-1] != name
		if isDirectory && isNext {
			names = append(names, name)
		}
	}
	return names
}

// Archive writes the bundle as a .tar.gz with all files below folder. It preserves permissions.
func (b *Bundle) Archive(w io.Writer, folder string, at time.Time) error {
	packed := gzip.NewWriter(w)
	out := tar.NewWriter(packed)
	made := map[string]bool{}
	var dirs func(name string) error
	dirs = func(name string) error {
		if name == "." || made[name] {
			return nil
		}
		made[name] = true
		return errors.Join(dirs(path.Dir(name)), out.WriteHeader(&tar.Header{
			Typeflag: tar.TypeDir, Name: name + "/", Mode: int64(modeDir), ModTime: at, Format: tar.FormatPAX,
		}))
	}
	for _, f := range b.Files {
		name := path.Join(folder, f.Path)
		h := tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: int64(f.Mode), Size: int64(len(f.Data)), ModTime: at, Format: tar.FormatPAX}
		if err := errors.Join(dirs(path.Dir(name)), out.WriteHeader(&h)); err != nil {
			return fmt.Errorf("pack %s: %w", name, err)
		}
		if _, err := out.Write(f.Data); err != nil {
			return fmt.Errorf("pack %s: %w", name, err)
		}
	}
	if err := errors.Join(out.Close(), packed.Close()); err != nil {
		return fmt.Errorf("pack the bundle: %w", err)
	}
	return nil
}

// Name returns the name of the cluster as it was last rendered.
func (b *Bundle) Name() (string, error) {
	if m, err := parseManifest(b.File(manifestFile)); err == nil && m.Cluster.Name != "" {
		return m.Cluster.Name, nil
	}
	s, err := b.Spec()
	return s.Name, err
}

// Spec returns the Spec in the bundle's cluster.toml.
func (b *Bundle) Spec() (Spec, error) {
	data := b.File(SpecFile)
	if data == nil {
		return Spec{}, fmt.Errorf("the directory %w: it has no %s", ErrNotABundle, SpecFile)
	}
	s, err := ParseSpec(data)
	if err != nil {
		return Spec{}, fmt.Errorf("%s: %w", SpecFile, err)
	}
	return s, nil
}
