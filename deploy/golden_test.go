package deploy

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pmezard/go-difflib/difflib"
)

// baseCase is stored first, so its golden file has most files whole.
const baseCase = "three-systemd"

// Each case has a golden file that lists all files of its bundle. A file is there in one of three forms:
//
//	== PATH MODE                         followed by its text
//	== PATH MODE, same as CASE/PATH
//	== PATH MODE, differs from CASE/PATH followed by the hunks of a unified diff
//
// These forms lose nothing, so the test compares them, and never has to apply a difference.
func TestGoldenBundles(t *testing.T) {
	specs, names := map[string]Spec{}, []string{baseCase}
	for _, c := range goldenCases {
		specs[c.name] = c.make()
		if c.name != baseCase {
			names = append(names, c.name)
		}
	}

	var stored goldenFiles
	for _, name := range names {
		seedRandom(t, 1)
		b := render(t, specs[name], Options{Version: "test"})
		var text strings.Builder
		for _, n := range b.Notes {
			fmt.Fprintf(&text, "note: %s\n", n)
		}
		for i := range b.Files {
			f := &b.Files[i]
			fmt.Fprintf(&text, "\n== %s %04o%s", f.Path, f.Mode, stored.add(name, f))
		}
		golden(t, "bundles/"+name, text.String())
	}
	checkNoOtherBundles(t, names)
}

// checkNoOtherBundles fails for a golden file without a case, or removes it with -update.
func checkNoOtherBundles(t *testing.T, names []string) {
	dir := filepath.Join("testdata", "bundles")
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		file := filepath.Join(dir, entry.Name())
		name, isGolden := strings.CutSuffix(entry.Name(), ".golden")
		if isGolden && slices.Contains(names, name) {
			continue
		}
		if !*update {
			t.Errorf("%s belongs to no case (go test -update removes it)", file)
			continue
		}
		if err := os.Remove(file); err != nil {
			t.Error(err)
		}
	}
}

// goldenFile is a file of a case.
type goldenFile struct {
	bundle, path, text string
	whole              bool // it is stored with its text
}

// goldenFiles are the files that later ones can refer to.
type goldenFiles []goldenFile

// add returns the shortest form of a file, from after its mode. It refers only to files with the same base name, and
// a difference only to a whole file or to one of its own bundle.
func (g *goldenFiles) add(bundle string, f *File) string {
	added := goldenFile{bundle: bundle, path: f.Path, text: goldenText(f), whole: true}
	form := "\n" + added.text
	for _, earlier := range *g {
		if path.Base(earlier.path) != path.Base(f.Path) {
			continue
		}
		name := earlier.bundle + "/" + earlier.path
		if earlier.text == added.text && strings.Count(added.text, "\n") > 1 {
			return ", same as " + name + "\n"
		}
		if !earlier.whole && earlier.bundle != bundle {
			continue
		}
		difference := ", differs from " + name + "\n" + hunks(earlier.text, added.text, 1)
		if earlier.text != added.text && len(difference) < len(form) {
			form, added.whole = difference, false
		}
	}
	*g = append(*g, added)
	return form
}

// hunks returns the unified diff of two texts, without the names of files.
func hunks(before, after string, context int) string {
	diff := difflib.UnifiedDiff{A: difflib.SplitLines(before), B: difflib.SplitLines(after), Context: context}
	text, _ := difflib.GetUnifiedDiffString(diff) // it writes to memory
	return text
}

// secretNameText matches the name of the pods' immutable Secret.
var secretNameText = regexp.MustCompile(`orders-[2-9bcdfghkmt]{10}\b`)

var hashText = regexp.MustCompile(`"(sha256|pin)": "[^"]*"`)

// goldenText returns a file as in the golden files: without secrets and hashes, and with
// certificates in readable form. It omits files that don't depend on the Spec.
func goldenText(f *File) string {
	switch {
	case strings.HasPrefix(f.Path, "monitoring/grafana/"), strings.HasPrefix(f.Path, "monitoring/provisioning/"),
		f.Path == "monitoring/RUNBOOK.md", f.Path == rulesFile, f.Path == clusterRulesFile, f.Path == "kubernetes/monitoring/prometheus-rule.yaml":
		return "(as in dashboards)\n"
	case f.Path == "kubernetes/base/cluster.yaml":
		return secretNameText.ReplaceAllString(string(f.Data), "orders-…")
	case f.Path == manifestFile:
		return hashText.ReplaceAllString(string(f.Data), `"$1": "…"`)
	case strings.HasSuffix(f.Path, ".pem") && !f.Secret():
		certs, err := parseCertificates(f.Data)
		if err != nil {
			return err.Error() + "\n"
		}
		var b strings.Builder
		for _, c := range certs {
			fmt.Fprintf(&b, "%s, of %s, %s to %s, CA %v %d, %v, usages %v, %v %v %v, for %v %v\n", c.Subject.CommonName, c.Issuer.CommonName, c.NotBefore.Format("2006-01-02 15:04"),
				c.NotAfter.Format("2006-01-02 15:04"), c.IsCA, c.MaxPathLen, c.PublicKeyAlgorithm, c.ExtKeyUsage, c.DNSNames, c.IPAddresses, c.URIs, c.PermittedDNSDomains, c.PermittedIPRanges)
		}
		return b.String()
	}
	return fingerprint.ReplaceAllString(f.Masked(), "(not shown)")
}

var fingerprint = regexp.MustCompile(`\(not shown, [0-9a-f]{8}\)`)
