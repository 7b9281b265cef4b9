package deploy

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

// Difference is a file that differs between two bundles.
type Difference struct {
	Path string
	// What is "added", "removed" or "changed".
	What string
	// Lines are the removed and added lines, with the prefix "- " or "+ ". Secrets are masked.
	Lines []string
}

// Diff returns the files that differ between two bundles, sorted by path. It ignores the manifest.
func Diff(before, after *Bundle) (list []Difference) {
	names := map[string]bool{}
	for _, b := range []*Bundle{before, after} {
		for i := range b.Files {
			names[b.Files[i].Path] = true
		}
	}
	delete(names, manifestFile)
	for _, b := range []*Bundle{before, after} {
		for i := range b.Files {
			name := b.Files[i].Path
			if !names[name] {
				continue
			}
			delete(names, name)
			if d, ok := differ(before, after, name); ok {
				list = append(list, d)
			}
		}
	}
	slices.SortFunc(list, func(a, b Difference) int { return strings.Compare(a.Path, b.Path) })
	return list
}

func differ(before, after *Bundle, name string) (d Difference, ok bool) {
	a, b := before.lookup(name), after.lookup(name)
	d = Difference{Path: name}
	switch {
	case a == nil:
		d.What = "added"
		return d, true
	case b == nil:
		d.What = "removed"
		// A change of a bundle leaves the files alone that it has not generated.
		return d, after.before == nil || slices.Contains(manifestFiles(before.File(manifestFile)), name)
	case bytes.Equal(a.Data, b.Data) && a.Mode == b.Mode:
		return d, false
	case path.Base(name) == revision.MadeFile, path.Base(name) == description.File: // they change with other files, which are listed
		return d, false
	}
	d.What = "changed"
	switch {
	case bytes.Equal(a.Data, b.Data):
		d.Lines = []string{fmt.Sprintf("- mode %04o", a.Mode), fmt.Sprintf("+ mode %04o", b.Mode)}
	case strings.HasSuffix(name, ".pem") && !secretName(name):
		d.Lines = append(certLines("- ", a.Data), certLines("+ ", b.Data)...)
	case path.Base(name) == revision.File:
		d.Lines = []string{revisionLine("- ", a.Data), revisionLine("+ ", b.Data)}
	default:
		d.Lines = lineDiff(a.Masked(), b.Masked())
	}
	return d, true
}

func (b *Bundle) lookup(name string) *File {
	if b == nil {
		return nil
	}
	if i, ok := b.find(name); ok {
		return &b.Files[i]
	}
	return nil
}

// certLines describes the certificates in a file, one per line.
func certLines(before string, data []byte) (lines []string) {
	certs, err := parseCertificates(data)
	if err != nil {
		return []string{before + err.Error()}
	}
	for _, c := range certs {
		lines = append(lines, fmt.Sprintf("%s%s, until %s, %s", before, c.Subject.CommonName, c.NotAfter.Format("2006-01-02"), pin(c)))
	}
	return lines
}

// revisionLine describes a revision by its number, because its IDs mean nothing to people.
func revisionLine(before string, data []byte) string {
	r, err := revision.Parse(data)
	if err != nil {
		return before + err.Error()
	}
	return fmt.Sprintf("%srevision %d", before, r.Number)
}

// lineDiff returns the lines that only one of the texts has, with the prefix "- " for before and
// "+ " for after. It ignores their order.
func lineDiff(before, after string) (lines []string) {
	a, b := strings.Split(before, "\n"), strings.Split(after, "\n")
	only := func(sign string, list, other []string) {
		inOther := map[string]bool{}
		for _, line := range other {
			inOther[line] = true
		}
		for _, line := range list {
			if !inOther[line] {
				lines = append(lines, sign+line)
			}
		}
	}
	only("- ", a, b)
	only("+ ", b, a)
	return lines
}
