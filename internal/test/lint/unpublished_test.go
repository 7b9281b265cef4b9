package lint

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// download matches an instruction or a link that needs a hosted repository, or a package in a registry. The name of the
// Go module is neither.
var download = regexp.MustCompile(strings.Join([]string{
	`(?:://|git@)[\w.]*github[\w.]*[/:]ticketing-io\b`,
	`://[\w.]*ticketing\.io\b`,
	`(?:pkg\.go\.dev/|go (?:get|install|run) )github\.com/ticketing-io\b`,
	`(?:pip3? install|uv add|npm install|cargo add|cargo install|apt install|apt-get install|dnf install) (?:-\S+ )*['"]?ticketing\b`,
	`(?:docker|podman) pull \S*ticketing\b`,
}, "|"))

// packageMetadata are the files that give a package its home page. No step of a user opens that.
var packageMetadata = []string{
	"clients/java/pom.xml", "clients/node/package.json", "clients/python/pyproject.toml", "clients/rust/Cargo.toml",
	"deploy/packaging/packages.go",
}

func TestDownloadsAreRecognized(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]bool{
		"git clone https://github.com/ticketing-io/ticketing.git":         true,
		"git clone git@github.com:ticketing-io/ticketing.git":             true,
		"curl https://raw.githubusercontent.com/ticketing-io/ticketing/x": true,
		"go get github.com/ticketing-io/ticketing/client":                 true,
		"pip install -U 'ticketing-locks[tooz]'":                          true,
		"docker pull ghcr.io/ticketing-io/ticketing":                      true,
		`import "github.com/ticketing-io/ticketing/client"`:               false,
		"npm install ./ticketing-locks-0.5.0.tgz":                         false,
		"https://github.com/lukas-krecan/ShedLock":                        false,
	} {
		if download.MatchString(line) != want {
			t.Errorf("%s: want a match: %v", line, want)
		}
	}
}

// Nothing is published, so every document, message, alert and template must work with only a clone.
func TestNoInstructionNeedsAHostedRepository(t *testing.T) {
	t.Parallel()
	for _, f := range tree(t) {
		isExempt := f.isTest() || f.in("testdata") || slices.Contains(packageMetadata, f.path)
		if isExempt {
			continue
		}
		for line := range strings.Lines(string(f.text)) {
			needsDownload := strings.Contains(line, "ticketing") && download.MatchString(line)
			if needsDownload {
				t.Errorf("%s: use the clone, or name a page of the console's manual: %s", f.path, line)
			}
		}
	}
}

// The image has the name of a registry that doesn't have it.
func TestPagesThatNameTheImageSayHowToGetIt(t *testing.T) {
	t.Parallel()
	source := regexp.MustCompile(`docker load|make dist|install\.md#containers-and-kubernetes`)
	for _, f := range tree(t) {
		isForUsers := f.in("docs") || path.Base(f.path) == "README.md"
		namesImage := strings.Contains(string(f.text), "ghcr.io/ticketing-io")
		if isForUsers && namesImage && !source.Match(f.text) {
			t.Errorf("%s names the container image, but doesn't say how to build and load it", f.path)
		}
	}
}
