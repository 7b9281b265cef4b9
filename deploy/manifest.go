package deploy

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// Files of every bundle.
const (
	guideFile    = "README.md"
	manifestFile = "MANIFEST.json"
)

const (
	// manifestFormat is the format that a render writes. It is increased when older programs would misread a manifest, or
	// harm its cluster. docs/internals/formats.md lists the earlier ones.
	manifestFormat = 6
	// checksFormat is the first format whose install scripts check the program and the credentials that they replace.
	checksFormat = 4
)

// manifest is the content of MANIFEST.json.
type manifest struct {
	Format int `json:"format"`
	// Cluster is the Spec from which the bundle was created. Operators may have edited
	// cluster.toml since.
	Cluster Spec `json:"cluster"`
	// Copy is the result of maker.lastCopy, if that differs from Cluster.
	Copy     *Spec             `json:"copy,omitempty"`
	Revision revision.Revision `json:"revision,omitzero"`
	// Removed has the IDs of former nodes.
	Removed []string `json:"removed_nodes,omitempty"`
	// Newcomers is the result of maker.trackNewcomers.
	Newcomers []string       `json:"newcomers,omitempty"`
	Made      time.Time      `json:"created"`
	By        string         `json:"created_by"`
	Files     []manifestItem `json:"files"`
	// Certificates lists the certificates in Files.
	Certificates []manifestCert `json:"certificates"`

	// Outdated has the values of earlier Specs that edited files still contain, by file.
	Outdated map[string][]fact `json:"outdated,omitempty"`

	// AppliesSetup is the last result of maker.appliesSetup.
	AppliesSetup bool `json:"applies_setup,omitempty"`

	old bool // it has the first layout, which legacy.go converts
}

type manifestItem struct {
	Path   string `json:"path"`
	Mode   string `json:"mode"`
	SHA256 string `json:"sha256"` // of the generated text
	// Edited is the hash of the operator's version, if that was kept.
	Edited string `json:"edited_sha256,omitempty"`
}

// written returns the hash that the file had after the last change of the bundle.
func (i manifestItem) written() string { return cmp.Or(i.Edited, i.SHA256) }

type manifestCert struct {
	Path    string    `json:"path"`
	Subject string    `json:"subject"`
	Pin     string    `json:"pin"`
	Expires time.Time `json:"expires"`
}

func itemOf(f *File) manifestItem {
	return manifestItem{Path: f.Path, Mode: fmt.Sprintf("%04o", f.Mode), SHA256: sum(f.Data)}
}

func sum(data []byte) string {
	hash := sha256.Sum256(data)
	return hex.EncodeToString(hash[:])
}

// manifest adds MANIFEST.json. If no file has changed, it keeps the earlier creation time.
func (m *maker) manifest(version string) error {
	doc := manifest{Format: manifestFormat, Cluster: m.s, Made: m.now, By: "ticketing " + version, Certificates: []manifestCert{}, Removed: m.removedNodes()}
	doc.AppliesSetup, doc.Revision, doc.Copy = m.appliesSetup(), m.revision, m.nextCopy()
	doc.Newcomers, doc.Outdated = m.newcomers, m.outdated
	for i := range m.out.Files {
		f := &m.out.Files[i]
		if f.Path == m.conversion.ownObjects {
			continue
		}
		item := itemOf(f)
		if hash := m.edited[f.Path]; hash != "" {
			item.SHA256, item.Edited = hash, item.SHA256
		}
		doc.Files = append(doc.Files, item)
		if !strings.HasSuffix(f.Path, ".pem") || f.Secret() {
			continue
		}
		list, err := parseCertificates(m.out.text(f.Path))
		if path.Base(f.Path) == oidcCAFile { // checkCAFile has dealt with the blocks that the nodes skip
			list, err = certs.Authorities(m.out.text(f.Path)), nil
		}
		if err != nil {
			return fmt.Errorf("%s: %w", f.Path, err)
		}
		for _, cert := range list {
			doc.Certificates = append(doc.Certificates, manifestCert{f.Path, cert.Subject.CommonName, pin(cert), cert.NotAfter.UTC()})
		}
	}
	if sameItems(m.before.Files, doc.Files) {
		doc.Made, doc.By = m.before.Made, m.before.By
	}
	data, err := json.MarshalIndent(doc, "", "  ")
	if err == nil {
		m.out.put(manifestFile, modeOpen, append(data, '\n'))
	}
	return err
}

// removedNodes returns the IDs of the former nodes, after this change.
func (m *maker) removedNodes() []string {
	id := m.change.remove
	if id == "" || slices.Contains(m.before.Removed, id) {
		return m.before.Removed
	}
	return append(slices.Clone(m.before.Removed), id)
}

func sameItems(a, b []manifestItem) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if a[i] != b[i] {
			return false
		}
	}
	return true
}

func parseManifest(data []byte) (m manifest, err error) {
	if data, err = input.Decode(data); err == nil {
		err = safedecode.Records.JSON(data, &m)
	}
	if err != nil {
		return m, fmt.Errorf("%s: %w", manifestFile, err)
	}
	if m.Format < 1 || m.Format > manifestFormat {
		return m, fmt.Errorf("unsupported format in %s: %d instead of %d: use the version of ticketing that made the bundle", manifestFile, m.Format, manifestFormat)
	}
	if err := m.checkCounts(); err != nil {
		return manifest{}, fmt.Errorf("%s: %w", manifestFile, err)
	}
	return m, nil
}

// checkCounts returns a *safedecode.Error if the manifest lists more than a bundle can have, and another
// error if it lists a file twice.
func (m *manifest) checkCounts() error {
	if len(m.Files) > maxFiles {
		return &safedecode.Error{Text: fmt.Sprintf("too many files: the limit is %d", maxFiles)}
	}
	outdated := 0
	for _, list := range m.Outdated {
		outdated += len(list)
	}
	if outdated > maxFiles { // each entry costs a search in a file
		return &safedecode.Error{Text: fmt.Sprintf("too many outdated values: the limit is %d", maxFiles)}
	}
	listed := map[string]bool{}
	for _, item := range m.Files {
		if listed[item.Path] { // each entry costs a hash of the file
			return fmt.Errorf("duplicate file %.80q", item.Path)
		}
		listed[item.Path] = true
	}
	faults := m.Cluster.checkCounts()
	if m.Copy != nil {
		faults = append(faults, m.Copy.checkCounts()...)
	}
	if faults != nil {
		return &safedecode.Error{Text: faults[0].String()}
	}
	return nil
}

// manifestFiles returns the paths in a manifest, or nil if it is invalid.
func manifestFiles(data []byte) (names []string) {
	m, err := parseManifest(data)
	if err != nil {
		return nil
	}
	for _, item := range m.Files {
		if safePath(item.Path) {
			names = append(names, item.Path)
		}
	}
	return names
}

// safePath reports whether a path stays within the bundle.
func safePath(name string) bool {
	if name == "" || strings.ContainsAny(name, "\\\x00:") {
		return false
	}
	for part := range strings.SplitSeq(name, "/") {
		if part == "" || part == "." || part == ".." {
			return false
		}
	}
	return true
}
