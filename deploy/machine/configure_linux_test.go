package machine

import (
	"bytes"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/deploy/bundle/volume"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

// newVolumes returns the volumes of the nodes a and b of a new bundle.
func newVolumes(t *testing.T) (a, b volume.Volume) {
	t.Helper()
	s := deploy.Spec{Name: "locks", Target: deploy.TargetAppliance, Clients: []deploy.Client{{Name: "app"}}, Admins: []deploy.Admin{{Name: "ops", Role: "admin"}}}
	for _, id := range []string{"a", "b", "c"} {
		s.Nodes = append(s.Nodes, deploy.Node{ID: id, Hosts: []string{id + ".example"}})
	}
	bundle, err := deploy.Render(s, deploy.Options{})
	if err != nil {
		t.Fatal(err)
	}
	a, _ = volume.Read(bytes.NewReader(bundle.File("nodes/a/appliance.iso")))
	b, _ = volume.Read(bytes.NewReader(bundle.File("nodes/b/appliance.iso")))
	return a, b
}

func installFiles(t *testing.T, v volume.Volume) {
	t.Helper()
	t.Setenv("DESTDIR", t.TempDir())
	if err := writeTree(path(configDir), path("/"), v.Files); err != nil {
		t.Fatal(err)
	}
}

// edited returns a volume in which a text of a file is replaced.
func edited(v volume.Volume, name, old, text string) volume.Volume {
	v.Files = maps.Clone(v.Files)
	v.Files[name] = bytes.Replace(v.Files[name], []byte(old), []byte(text), 1)
	return v
}

func TestInvalidConfigurationChangesNothing(t *testing.T) {
	a, b := newVolumes(t)
	foreign, _ := newVolumes(t)
	installFiles(t, a)
	rejects := func(v volume.Volume, now time.Time, want string) {
		t.Helper()
		if _, err := store(v, now); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		dirs, _ := os.ReadDir(path("/etc"))
		if files, _ := readTree(path(configDir)); !reflect.DeepEqual(files, a.Files) || len(dirs) != 1 {
			t.Fatalf("%s: files have changed", want)
		}
	}
	for want, v := range map[string]volume.Volume{
		"for node b, but this is node a": b,
		"another bundle":                 foreign,
		"ticketing.toml:1":               edited(a, nodeconfig.SettingsFile, "", "log_level = 'loud'\n"),
		"cannot change cluster.data_dir": edited(a, nodeconfig.SettingsFile, "/var/lib/ticketing", "/var/lib/ticketing/empty"),
		"cannot change admin.listen":     edited(a, nodeconfig.SettingsFile, "':5280'", "':8080'"),
		"cannot change cluster.members":  edited(a, nodeconfig.SettingsFile, "a.example", "10.0.0.9"),
		"must be the relative path":      edited(a, nodeconfig.SettingsFile, "'tokens'", "'../ticketing/tokens'"),
		"does not match":                 edited(a, "tls/admin-key.pem", "", string(b.Files["tls/admin-key.pem"])),
		"invalid line":                   edited(a, "tokens", "", "a b c\n"),
		"no admin token has the role":    edited(a, "admin-credentials", "'admin'", "'viewer'"),
		"unsupported format 2":           edited(a, volume.ServicesFile, "", `{"format":2}`),
	} {
		rejects(v, time.Now(), want)
	}
	renewed := edited(a, "tls/admin.pem", "", "# renewed\n")
	rejects(renewed, time.Now().AddDate(20, 0, 0), "correct the clock")
	rejects(renewed, time.Now().AddDate(0, -1, 0), "correct the clock")
}

func TestExpiredCertificatesInUseDoNotBlockARevocation(t *testing.T) {
	a, _ := newVolumes(t)
	installFiles(t, a)
	changed, err := store(edited(a, "tokens", "tkc_", "new_"), time.Now().AddDate(20, 0, 0))
	if err != nil || strings.Join(changed, " ") != "tokens" {
		t.Errorf("got %v, %v", changed, err)
	}
}

func TestUploadBringsOnlyData(t *testing.T) {
	a, _ := newVolumes(t)
	installFiles(t, a)
	for _, name := range []string{"tokens", "install.sh", "local.env", "../other", "tls/../../other.pem"} {
		a = edited(a, name, "", "# uploaded\n")
	}
	if changed, err := store(a, time.Now()); err != nil || strings.Join(changed, " ") != "tokens" {
		t.Fatalf("got %v, %v", changed, err)
	}
	files, _ := readTree(path("/"))
	for name, data := range files {
		if bytes.HasPrefix(data, []byte("# uploaded")) != (name == "etc/ticketing/tokens") {
			t.Errorf("%s has the wrong content", name)
		}
	}
}

func TestFilesThatWaitForABootDoNotBlockARevocation(t *testing.T) {
	a, _ := newVolumes(t)
	installFiles(t, a)
	waiting := []string{volume.NetworkFile, "otlp-headers", nodeconfig.EnvFile}
	for _, name := range waiting {
		a = edited(a, name, "", "a=b")
	}
	changed, err := store(edited(a, "tokens", "tkc_", "new_"), time.Now())
	if err != nil || strings.Join(changed, " ") != "tokens" || !reflect.DeepEqual(needBoot(a.Files), waiting) {
		t.Errorf("got the changes %v, the error %v, and the waiting files %v", changed, err, needBoot(a.Files))
	}
}

func TestFirstBundleNeedsARestart(t *testing.T) {
	t.Setenv("DESTDIR", t.TempDir())
	if err := Setup(path(configDir), time.Now()); err != nil {
		t.Fatal(err)
	}
	a, _ := newVolumes(t)
	if _, err := store(a, time.Now()); err == nil || !strings.Contains(err.Error(), "attach appliance.iso") {
		t.Errorf("got %v", err)
	}
}

func TestAnUploadNeedsTheNodesKey(t *testing.T) {
	a, _ := newVolumes(t)
	installFiles(t, a)
	delete(a.Files, "tls/node-key.pem")
	image, err := volume.Pack(a.Files)
	if err != nil {
		t.Fatal(err)
	}
	m := &Machine{Undoes: func(map[string][]byte) ([]string, error) { return nil, nil }}
	for _, mayUndo := range []bool{true, false} {
		if _, err := m.Configure(t.Context(), image, mayUndo); err == nil || !strings.Contains(err.Error(), "lacks the node's key") {
			t.Errorf("got %v, want a refusal", err)
		}
	}
}

func TestAnotherBundlesKeyIsRefusedEvenWithThisClustersCA(t *testing.T) {
	a, _ := newVolumes(t)
	foreign, _ := newVolumes(t)
	installFiles(t, a)
	const ca = "tls/cluster-ca.pem"
	for _, name := range []string{ca, "tls/node.pem"} {
		foreign.Files[name] = slices.Concat(foreign.Files[name], a.Files[ca])
	}
	if _, err := store(foreign, time.Now()); err == nil || !strings.Contains(err.Error(), "another bundle") {
		t.Errorf("got %v, want a refusal", err)
	}
}
