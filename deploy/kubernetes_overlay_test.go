package deploy

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/deploy/internal/overlay"
)

// The module checks compares what kustomize builds before and after the conversion of a released bundle.

func (e *editedBundle) renew() {
	e.t.Helper()
	e.apply(Renew(e.load(), Options{Now: testTime}))
}

// asFormat1 gives a bundle these manifests and format 1.
func (e *editedBundle) asFormat1(manifests string) {
	m, err := parseManifest(e.b.File(manifestFile))
	if err != nil {
		e.t.Fatal(err)
	}
	m.Format, m.Files = 1, append(m.Files, manifestItem{Path: oldManifests, SHA256: sum(nil)})
	text, _ := json.Marshal(m)
	e.write(manifestFile, text)
	e.write(oldManifests, []byte(manifests))
	e.write(kustomizationFile, []byte("resources: [kubernetes.yaml]\n"))
}

func TestEditedKubernetesFilesOfFormat1AreOnlySaved(t *testing.T) {
	e := editBundle(t, specOf("abc", TargetKubernetes))
	e.asFormat1("{kind: StatefulSet, metadata: {name: orders}, spec: {updateStrategy: {type: RollingUpdate}}}")
	e.renew()
	if bytes.Contains(e.b.File(kustomizationFile), []byte("RollingUpdate")) || e.b.File(oldManifests+savedSuffix) == nil {
		t.Errorf("want a new overlay and a copy of the old file; notes: %v", e.b.Notes)
	}
}

// A tool that prunes would otherwise delete it, with all data.
func TestUpgradedBundleKeepsItsNamespaceUntilTheOperatorRemovesIt(t *testing.T) {
	e := editBundle(t, specOf("abc", TargetKubernetes))
	listed := func() bool {
		e.renew()
		return overlay.Lists(e.b.File(kustomizationFile), "setup.yaml")
	}
	e.asFormat1("")
	if !listed() {
		t.Fatal("the upgrade has removed the namespace")
	}
	if !listed() {
		t.Fatal("the next render has removed the namespace")
	}
	e.remove(kustomizationFile)
	if !listed() {
		t.Fatal("generating the file again has removed the namespace")
	}
	e.replace(kustomizationFile, "  - \"setup.yaml\"\n", "")
	if listed() || len(e.b.Notes) > 0 {
		t.Errorf("after the operator has removed it: notes %v", e.b.Notes)
	}
}

func warningsOf(list []Note) string { return Faults(list).Error() }

func TestOverlayThatKeepsAChangeFromThePodsGetsAWarningUntilItIsCorrected(t *testing.T) {
	const pinned = "images: [{name: example.com/ticketing, newTag: '1'}]\n"
	s := specOf("abc", TargetKubernetes)
	s.Image = "example.com/ticketing:1"
	e := editBundle(t, s)
	edit := slices.Concat(e.b.File(kustomizationFile), []byte(pinned))
	e.write(kustomizationFile, edit)
	e.renew()
	if e.b.Warnings != nil || e.b.Notes != nil {
		t.Errorf("a harmless edit gets %v and %v", e.b.Warnings, e.b.Notes)
	}

	e.replace(SpecFile, "ticketing:1", "ticketing:2")
	for range 2 {
		e.renew()
		rendered, verified := warningsOf(e.b.Warnings), warningsOf(verify(t, e.dir, testTime).Warnings)
		if !strings.Contains(rendered, "don't get the image of cluster.toml") || verified != rendered {
			t.Errorf("render says %q, and verify %q", rendered, verified)
		}
		if !bytes.Equal(e.b.File(kustomizationFile), edit) {
			t.Errorf("the overlay has changed:\n%s", e.b.File(kustomizationFile))
		}
	}

	e.replace(kustomizationFile, pinned, "")
	e.renew()
	if e.b.Warnings != nil {
		t.Errorf("after the correction: %v", e.b.Warnings)
	}
}

func TestEditedBaseIsSavedAndReplaced(t *testing.T) {
	const base = "kubernetes/base/cluster.yaml"
	e := editBundle(t, specOf("abc", TargetKubernetes))
	e.replace(base, "storage: 2Gi", "storage: 9Gi")
	verified := warningsOf(verify(t, e.dir, testTime).Warnings)
	e.apply(Update(e.load(), specOf("abc", TargetKubernetes), Options{Now: testTime}))

	if bytes.Contains(e.b.File(base), []byte("9Gi")) || !bytes.Contains(e.b.File(base+savedSuffix), []byte("9Gi")) {
		t.Error("want the edit only in the copy")
	}
	if !strings.Contains(verified, "with a patch in DIR/kustomization.yaml") || warningsOf(e.b.Warnings) != verified {
		t.Errorf("verify says %q, and render %q", verified, e.b.Warnings)
	}
}

func TestEditedBackupReaderGetsANewImage(t *testing.T) {
	const reader, toleration = "backup-reader.yaml", "  tolerations: [{operator: Exists}]\n"
	s := specOf("abc", TargetKubernetes)
	s.Image = "example.com/ticketing:1"
	e := editBundle(t, s)
	const inMemory = `      env: [{name: TICKETING_IN_MEMORY, value: "true"}]` + "\n" // 0.10.0 didn't write this
	e.write(reader, []byte(strings.NewReplacer("spec:\n", "spec:\n"+toleration, inMemory, "").Replace(string(e.b.File(reader)))))
	e.replace(SpecFile, "ticketing:1", "ticketing:2")
	e.renew()
	text := string(e.b.File(reader))
	if !strings.Contains(text, inMemory) {
		t.Errorf("the new image would refuse to start this pod:\n%s", text)
	}
	if !strings.Contains(text, toleration) || !strings.Contains(text, "ticketing:2") || e.b.Warnings != nil {
		t.Errorf("got warnings %v and\n%s", e.b.Warnings, text)
	}

	e.replace(reader, "ticketing:2", "mine:1")
	e.renew()
	if !strings.Contains(warningsOf(e.b.Warnings), "lacks example.com/ticketing:2") {
		t.Errorf("with another image: warnings %v", e.b.Warnings)
	}
}

// The image puts the socket into /var/lib/ticketing, which is read-only in such a pod.
func TestAPodWithAnotherDataDirectoryHasItsSocketThere(t *testing.T) {
	s := specOf("a", TargetKubernetes)
	s.Nodes[0].DataDir = "/data"
	text := string(render(t, s, Options{}).File("kubernetes/base/cluster.yaml"))
	if !strings.Contains(text, `{name: XDG_RUNTIME_DIR, value: "/data"}`) {
		t.Errorf("got\n%s", text)
	}
}

func TestRenderOfAnUnchangedKubernetesBundleChangesNothing(t *testing.T) {
	s := specOf("abc", TargetKubernetes)
	first := render(t, s, Options{})
	second := render(t, s, Options{Keep: first})
	for _, f := range first.Files {
		if !bytes.Equal(f.Data, second.File(f.Path)) {
			t.Errorf("%s has changed", f.Path)
		}
	}
}

func TestEditedSetupInAnotherNamespaceGetsAWarning(t *testing.T) {
	s := specOf("abc", TargetKubernetes)
	s.Namespace = s.Name
	e := editBundle(t, s)
	e.write("setup.yaml", []byte("metadata: {name: "+s.Name+"-backup, namespace: other}\n"))
	e.renew()
	if !strings.Contains(warningsOf(e.b.Warnings), "lacks "+s.Name) {
		t.Errorf("got the warnings %v", e.b.Warnings)
	}
}

func TestOverlayThatOutranksASettingGetsAWarning(t *testing.T) {
	const patch = "  - {target: {kind: StatefulSet}, patch: '[{op: add, path: /spec/template/spec/containers/0/args, value: [--log-level]}]'}\n"
	s := specOf("abc", TargetKubernetes)
	e := editBundle(t, s)
	e.write(kustomizationFile, append(e.b.File(kustomizationFile), patch...))
	e.renew()
	if e.b.Warnings != nil {
		t.Errorf("without the setting: %v", e.b.Warnings)
	}

	s.Nodes[1].Settings = map[string]any{"log_level": "warn"}
	e.apply(Update(e.load(), s, Options{Now: testTime}))
	if !strings.Contains(warningsOf(e.b.Warnings), "outranks log_level") {
		t.Errorf("with the setting: %v", e.b.Warnings)
	}
}

// Its objects would count against the limit of files.
func TestLoadIgnoresAGitDirectory(t *testing.T) {
	e := editBundle(t, specOf("abc", TargetKubernetes))
	err := errors.Join(os.Mkdir(filepath.Join(e.dir, ".git"), modeDir), os.WriteFile(filepath.Join(e.dir, ".git/HEAD"), nil, modeOpen))
	if err != nil || e.load().lookup(".git/HEAD") != nil {
		t.Errorf("got the error %v, or the file", err)
	}
}
