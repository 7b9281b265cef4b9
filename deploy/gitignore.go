package deploy

import (
	"bytes"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// ignoreFile keeps a bundle's secrets out of git. The manifest doesn't list it, because a render by an earlier
// version would then delete it.
const ignoreFile = ".gitignore"

// The generator owns the lines between these two. Those above and below are the user's.
const (
	ignoreStart = "# Start of the generated rules. Git gets only the listed files, which have no secrets.\n"
	ignoreEnd   = "# End of the generated rules. To commit your own file, add a line like !/my-patch.yaml below.\n"
)

// isForGit reports whether a generated file belongs into a repository. Other files without secrets stay out too,
// because they are useless without the secrets, and admins may paste passwords into them.
func isForGit(name string) bool {
	isManifest := name == kustomizationFile || name == "setup.yaml" || strings.HasPrefix(name, "kubernetes/")
	return name == SpecFile || isManifest
}

// ignoreRules returns an allow list. It names each file, so that whatever is added later stays out.
func (m *maker) ignoreRules() string {
	lines := []string{"*", "!/" + ignoreFile}
	for _, f := range m.out.Files {
		if !isForGit(f.Path) || f.Secret() {
			continue
		}
		lines = append(lines, "!/"+f.Path)
		for dir := path.Dir(f.Path); dir != "."; dir = path.Dir(dir) { // git doesn't look into an ignored directory
			lines = append(lines, "!/"+dir+"/")
		}
	}
	slices.Sort(lines[1:])
	return ignoreStart + strings.Join(slices.Compact(lines), "\n") + "\n" + ignoreEnd
}

// putIgnoreFile adds ignoreFile. The last matching line counts in git, so the rules follow those of a file that
// the user wrote without them.
func (m *maker) putIgnoreFile() {
	earlier := strings.ReplaceAll(string(m.keep.text(ignoreFile)), "\r\n", "\n")
	if earlier != "" && !strings.HasSuffix(earlier, "\n") {
		earlier += "\n"
	}
	above, rest, _ := strings.Cut(earlier, ignoreStart)
	_, below, isComplete := strings.Cut(rest, ignoreEnd)
	if !isComplete {
		above = strings.ReplaceAll(earlier, ignoreStart, "")
	}
	if !isComplete && earlier != "" {
		const text = "has new rules at its end, which keep the secrets out of git. " +
			"If you have lines that start with !, move them below the new rules"
		m.out.Notes = append(m.out.Notes, Note{ignoreFile, text})
	}
	m.out.put(ignoreFile, modeOpen, []byte(above+m.ignoreRules()+below))
}

// ignoreKeys keeps the keys in Options.CAKeys out of git. That directory often lies beside the bundle, and may have
// other files of the user.
func ignoreKeys(dir string) error {
	const rule = "\n# The keys of Ticketing's certificate authorities.\n/*" + keySuffix + "\n"
	name := filepath.Join(dir, ignoreFile)
	earlier, _ := os.ReadFile(name) // OpenFile reports the error
	if bytes.Contains(earlier, []byte("\n/*"+keySuffix)) {
		return nil
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, modeOpen)
	if err != nil {
		return err
	}
	_, err = file.WriteString(rule)
	return errors.Join(err, file.Close())
}
