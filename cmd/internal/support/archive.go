package support

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// Archive is a support archive.
type Archive struct {
	Name  string // of the directory in the archive
	Intro string // the start of README.txt
	Time  time.Time
	Files []Collected
}

// Write writes the archive as tar.gz, with a README.txt that explains the files.
func (a *Archive) Write(to io.Writer) error {
	zipped := gzip.NewWriter(to)
	files := tar.NewWriter(zipped)
	add := func(name string, data []byte) error {
		header := tar.Header{Name: a.Name + "/" + name, Mode: 0o600, Size: int64(len(data)), ModTime: a.Time, Typeflag: tar.TypeReg}
		if err := files.WriteHeader(&header); err != nil {
			return err
		}
		_, err := files.Write(data)
		return err
	}
	err := add("README.txt", a.readme())
	for _, f := range a.Files {
		if err == nil && len(f.Data) > 0 {
			err = add(f.Name, f.Data)
		}
	}
	return errors.Join(err, files.Close(), zipped.Close())
}

func (a *Archive) readme() []byte {
	var b bytes.Buffer
	b.WriteString(a.Intro + "\nFILES\n\n" + a.List())
	if missing := a.Missing(); missing != "" {
		b.WriteString("\nMISSING OR INCOMPLETE\n\n" + missing)
	}
	return b.Bytes()
}

// List returns a line for each file that the archive contains.
func (a *Archive) List() string {
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, f := range a.Files {
		if len(f.Data) > 0 {
			fmt.Fprintf(t, "  %s\t%s\n", f.Name, f.About)
		}
	}
	t.Flush()
	return b.String()
}

// Missing returns why files are missing or incomplete, with a line for each reason. It is empty if the
// archive is complete.
func (a *Archive) Missing() string {
	var reasons []string
	names := map[string][]string{} // by reason
	for _, f := range a.Files {
		if f.Err == nil {
			continue
		}
		reason := strings.ReplaceAll(f.Err.Error(), "\n", "; ")
		if !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
		names[reason] = append(names[reason], f.Name)
	}
	var b strings.Builder
	for _, reason := range reasons {
		fmt.Fprintf(&b, "  %s: %s\n", strings.Join(names[reason], ", "), reason)
	}
	return b.String()
}
