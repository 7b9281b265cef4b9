package deploy

import (
	"cmp"
	"io/fs"
	"runtime"
	"strconv"
)

// hasFileModes is false on Windows, where Go reports the mode 0666 for every writable file. Tests change it.
var hasFileModes = runtime.GOOS != "windows"

// restoreModes gives each file its mode from the manifest, because installers carry the modes to Linux. Unlisted files count as secret.
func (b *Bundle) restoreModes() {
	modes := map[string]fs.FileMode{manifestFile: modeOpen, ignoreFile: modeOpen}
	m, _ := parseManifest(b.File(manifestFile)) // a damaged one lists nothing
	for _, item := range m.Files {
		mode, err := strconv.ParseUint(item.Mode, 8, 32)
		if err == nil {
			modes[item.Path] = fs.FileMode(mode).Perm()
		}
	}
	for i := range b.Files {
		b.Files[i].Mode = cmp.Or(modes[b.Files[i].Path], modeSecret)
	}
}
