package bundles

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/deploy"
)

const describedCluster = `{"name":"shop","node":[{"id":"a","hosts":["a.example"]}],"client":[{"name":"web"}],` +
	`"admin":[{"name":"alice","role":"admin"}]}`

func previewOf(t *testing.T, init bool, webhookURL, spec string) (p preview, sent string) {
	t.Helper()
	p = generator{}.WithOptions(init, webhookURL).Preview([]byte(spec)).(preview)
	data, err := json.Marshal(p)
	if err != nil {
		t.Fatal(err)
	}
	return p, string(data)
}

// Programs that send a cluster.toml to the admin API get the same cluster as from earlier releases.
func TestOnlyARequestWithInitGetsTheDefaultsOfTheCommand(t *testing.T) {
	for _, init := range []bool{false, true} {
		p, _ := previewOf(t, init, "", describedCluster)
		for _, setting := range []string{"http = true", "max_job_keys = 1000", "max_connections = 8192"} {
			if len(p.Faults) > 0 || strings.Contains(p.TOML, setting) != init {
				t.Errorf("init %v, %s: got %v and\n%s", init, setting, p.Faults, p.TOML)
			}
		}
	}
}

func TestPreviewListsTheWebhookFileButNeverShowsTheURL(t *testing.T) {
	p, sent := previewOf(t, true, "https://x.example/hunter2", describedCluster)
	isListed := slices.ContainsFunc(p.Files, func(f deploy.PreviewFile) bool { return f.Path == "nodes/a/webhook-url" && f.Secret })
	if !isListed || strings.Contains(sent, "hunter2") {
		t.Errorf("got %s", sent)
	}
}

func TestBundleHasTheEnteredWebhookURL(t *testing.T) {
	const url = "https://x.example/hunter2"
	_, archive, err := generator{}.WithOptions(true, " "+url+" ").Archive([]byte(describedCluster))
	if err != nil {
		t.Fatal(err)
	}
	packed, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		t.Fatal(err)
	}
	files, err := io.ReadAll(packed)
	if err != nil {
		t.Fatal(err)
	}
	wholeFile := "\x00" + url + "\n\x00" // tar pads its headers and files with zeros
	if !bytes.Contains(files, []byte(wholeFile)) {
		t.Error("no file of the bundle consists of the URL")
	}
}

// Each request to the HTTP API contains a client token, so without TLS the admin must ask for it.
func TestHTTPAPIIsOnByDefaultOnlyWithTLS(t *testing.T) {
	for _, c := range []struct {
		tls    string
		chosen *bool
		want   bool
	}{
		{"", nil, true},
		{deploy.TLSOff, nil, false},
		{deploy.TLSOff, new(true), true},
		{deploy.TLSGenerated, new(false), false},
	} {
		answers := Answers{Spec: deploy.Spec{ClientTLS: deploy.ClientTLS{Mode: c.tls}}, HTTP: c.chosen}
		if got := answers.Complete().HTTP; got != c.want {
			t.Errorf("TLS %q, chosen by the admin: %v: got %v", c.tls, c.chosen != nil, got)
		}
	}
}

func TestInvalidWebhookURLIsRejectedWithoutBeingQuoted(t *testing.T) {
	for _, url := range []string{"hunter2", "ftp://x.example/hunter2", "https://x.example/hunter2\nhttps://y.example"} {
		p, sent := previewOf(t, true, url, describedCluster)
		if !slices.Contains(p.Faults, invalidWebhookURL) || strings.Contains(sent, "hunter2") {
			t.Errorf("%q: preview: got %v", url, p.Faults)
		}
		_, archive, err := generator{}.WithOptions(true, url).Archive([]byte(describedCluster))
		if archive != nil || err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: archive: got %d bytes and %v", url, len(archive), err)
		}
	}
}

func TestMalformedAnswersAreReported(t *testing.T) {
	for _, spec := range []string{`[]`, `{"what":1}`, `{"name":"shop","http":"yes"}`, `{"name":"shop"}`} {
		if p, _ := previewOf(t, true, "", spec); len(p.Faults) == 0 {
			t.Errorf("%s: got no fault", spec)
		}
	}
}
