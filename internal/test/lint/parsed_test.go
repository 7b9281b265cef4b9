package lint

import (
	"strings"
	"testing"
)

// parsedTexts are parts of messages that a released program or script searches for. Each source begins the paths of the Go files
// that print the text. In cmd/ticketing, TestHelpHasWhatInstallersLookFor and TestVersion cover the help and the version.
var parsedTexts = []struct{ source, text, parser string }{
	{"cmd/ticketing/internal/servecmd/", `restart the server to apply`, "install.sh, in the output of reload"},
	{"deploy/nodeconfig/", `could not start with the settings`, "install.sh, in the output of check-config"},
	{"core/replica/", `expect a grace period`, "install.sh and the package, in the output of check-config"},
	{"deploy/nodeconfig/", `"WARNING: the node has revision`, "install.sh, in the output of generate merge"},
	{"admin/internal/diagnosis/", `"%s holds %q and waits for %q"`, "every node, in the stored history"},
	{"admin/internal/diagnosis/", `", while "`, "every node, in the stored history"},
	{"admin/finding/", `"deadlock: "`, "every node, in the stored history"},
	{"telemetry/history/", `", because the disk of "`, "admin/story, to say why the leader changed"},
	{"admin/backups/", `"the daily backups have stopped"`, "the next leader, in stored notifications"},
	{"admin/notify/", `has started without records, and the cluster may have lost its data`, "the next leader, in stored notifications"},
}

// Rewording one of these texts would silently break a released version that runs alongside this one.
func TestParsedTextsKeepTheirWording(t *testing.T) {
	t.Parallel()
	files := goTree(t)
	for _, p := range parsedTexts {
		if !strings.Contains(libraryCode(files, p.source, ".go"), p.text) {
			t.Errorf("%s no longer has the text %s, which is parsed by %s", p.source, p.text, p.parser)
		}
	}
}
