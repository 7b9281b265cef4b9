package deploy

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/deploy/bundle/collector"
)

const (
	collectorURL = "http://collector.example.com:4318"
	collectorKey = "x-api-key=s3cret\n"
)

func TestTheCollectorAndItsKeyReachTheNodesOfEachTarget(t *testing.T) {
	for _, c := range []struct{ target, urlCarrier, keyCarrier, key, step string }{
		{"", "nodes/b/ticketing.env", "nodes/b/otlp-headers", collectorKey, "Stop and start"},
		{TargetSystemd, "nodes/b/cloud-init.yaml", "nodes/b/cloud-init.yaml", collectorKey, "--restart"},
		{TargetDeb, "nodes/b/cloud-init.yaml", "nodes/b/cloud-init.yaml", collectorKey, "--restart"},
		{TargetAppliance, "nodes/b/" + volumeFile, "nodes/b/" + volumeFile, collectorKey, "restart the machines"},
		{TargetCompose, composeFile, "nodes/b/otlp-headers", collectorKey, "--force-recreate"},
		{TargetKubernetes, baseManifests, baseManifests, "orders-1/otlp-headers", "restart.sh"},
	} {
		s := specOf("abc", c.target)
		b := render(t, s, Options{})
		settings := string(b.File("nodes/b/ticketing.toml"))
		wantAfterUpdate := func(carrier, want string) {
			change, err := Update(b, s, Options{Now: testTime})
			if err != nil {
				t.Fatal(err)
			}
			b = change.Bundle
			if !strings.Contains(unpacked(t, b, carrier), want) {
				t.Errorf("%s: %s lacks %q", c.target, carrier, want)
			}
			if !strings.Contains(strings.Join(change.Steps, "\n"), c.step) {
				t.Errorf("%s: no step restarts the nodes for %q: %q", c.target, want, change.Steps)
			}
		}

		s.OTLPEndpoint = collectorURL
		wantAfterUpdate(c.urlCarrier, collectorURL)
		b.put(collector.HeadersFile, modeOpen, []byte(collectorKey))
		if !b.Unrendered() {
			t.Errorf("%s: the new key needs no render", c.target)
		}
		wantAfterUpdate(c.keyCarrier, c.key)

		if string(b.File("nodes/b/ticketing.toml")) != settings {
			t.Errorf("%s: the settings have changed, so an earlier version may not start", c.target)
		}
		encoded := base64.StdEncoding.EncodeToString([]byte(collectorKey))
		for _, f := range b.Files {
			if text := f.Masked(); strings.Contains(text, "s3cret") || strings.Contains(text, encoded) {
				t.Errorf("%s: %s shows the key", c.target, f.Path)
			}
		}
	}
}

// A key that stayed on a node would be sent to the next collector.
func TestAnInstallationAddsAndRemovesTheCollector(t *testing.T) {
	s, root := specOf("a", TargetDeb), t.TempDir()
	b := render(t, s, Options{})
	b.put(collector.HeadersFile, modeSecret, []byte(collectorKey))
	for _, c := range []struct {
		endpoint  string
		variables int
	}{{collectorURL, 2}, {"", 0}} {
		s.OTLPEndpoint = c.endpoint
		b = render(t, s, Options{Keep: b})
		out, err := run(t, filepath.Join(writeBundle(t, b), "nodes/a"), []string{"DESTDIR=" + root}, "sh", "./install.sh")
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		got, err := collector.Variables(filepath.Join(root, "etc/ticketing"), func(string) (string, bool) { return "", false })
		if err != nil || len(got) != c.variables {
			t.Errorf("with the endpoint %q, the server gets %v and error %v", c.endpoint, got, err)
		}
	}
}

func TestAnInstallationKeepsTheMachinesOwnAPIKey(t *testing.T) {
	root := t.TempDir()
	file := filepath.Join(root, "etc/ticketing", collector.HeadersFile)
	if err := os.MkdirAll(filepath.Dir(file), modeDir); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(collectorKey), modeSecret); err != nil {
		t.Fatal(err)
	}
	b := render(t, specOf("a", TargetDeb), Options{})
	out, err := run(t, filepath.Join(writeBundle(t, b), "nodes/a"), []string{"DESTDIR=" + root}, "sh", "./install.sh")
	key, _ := os.ReadFile(file)
	if err != nil || string(key) != collectorKey {
		t.Errorf("got the key %q and error %v\n%s", key, err, out)
	}
}

func TestAReplacedAPIKeyStaysSecretAndRestartsTheNodes(t *testing.T) {
	s := specOf("a", TargetCompose)
	s.OTLPEndpoint = collectorURL
	b := render(t, s, Options{})
	for _, key := range []string{collectorKey, "x-api-key=next"} {
		b.put(collector.HeadersFile, modeOpen, []byte(key))
		change, err := Update(b, s, Options{Now: testTime})
		if err != nil {
			t.Fatal(err)
		}
		b = change.Bundle
		if !strings.Contains(change.Steps[0], "--force-recreate") {
			t.Errorf("no restart for %q: %q", key, change.Steps)
		}
		for _, f := range b.Files {
			if strings.Contains(string(f.Data), key) && f.Mode != modeSecret {
				t.Errorf("%s has the key and mode %o", f.Path, f.Mode)
			}
		}
	}
}

func TestAPastedCollectorURLLosesItsPathAndAMisnamedKeyGetsANote(t *testing.T) {
	s := specOf("a")
	s.OTLPEndpoint = collectorURL + "/otlp/v1/traces/ "
	b := render(t, s, Options{})
	b.put(collector.HeadersFile+".txt", modeSecret, []byte(collectorKey))
	b = render(t, s, Options{Keep: b})
	if env := string(b.File("nodes/a/" + collector.EnvFile)); !strings.HasSuffix(env, "="+collectorURL+"/otlp\n") {
		t.Errorf("got %q", env)
	}
	if !slices.ContainsFunc(b.Notes, func(n Note) bool { return n.Field == "otlp-headers.txt" }) {
		t.Errorf("got the notes %v", b.Notes)
	}
}
