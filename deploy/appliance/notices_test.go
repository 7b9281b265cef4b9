package appliance_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

const installedPackages = `Package: bash
Status: install ok installed
Maintainer: Debian
Architecture: amd64
Version: 5.2-2
Description: shell

Package: linux-image
Status: install ok installed
Maintainer: Debian
Architecture: amd64
Source: linux-signed (6.1+1)
Version: 6.1-1
Built-Using: linux (= 6.1-1)
Description: kernel
`

func TestNoticesNeedEachLicenseAndNameEachSource(t *testing.T) {
	need.Tool(t, "dpkg-query")
	root := t.TempDir()
	err := os.CopyFS(root, fstest.MapFS{
		"var/lib/dpkg/status":                 {Data: []byte(installedPackages)},
		"usr/share/doc/bash/copyright":        {Data: []byte("GPL")},
		"usr/share/doc/linux-image/copyright": {Data: []byte("GPL")},
	})
	if err != nil {
		t.Fatal(err)
	}

	out, err := exec.Command("./notices.sh", root).CombinedOutput()
	want := "\nbash 5.2-2: bash (= 5.2-2)\nlinux-image 6.1-1: linux-signed (= 6.1+1), linux (= 6.1-1)\n"
	if err != nil || !strings.HasSuffix(string(out), want) {
		t.Errorf("got %v and\n%s\nwant the end%s", err, out, want)
	}

	if err := os.Remove(filepath.Join(root, "usr/share/doc/bash/copyright")); err != nil {
		t.Fatal(err)
	}
	out, err = exec.Command("./notices.sh", root).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "bash has no license file") {
		t.Errorf("without a license: got %v and\n%s", err, out)
	}
}
