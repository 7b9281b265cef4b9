//go:build e2e

package checks

import (
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

// These tests convert bundles without an overlay, and compare what kustomize builds before and after.
// The bundles were recorded from version 0.4.0.

const (
	manifests     = "kubernetes.yaml"
	kustomization = "kustomization.yaml"
	atTheEnd      = `\z`
)

// afterRecording is a day on which the recorded certificates are valid.
var afterRecording = time.Date(2027, time.January, 7, 0, 0, 0, 0, time.UTC)

// bundleOf040 returns a copy of a bundle with three nodes, as "generate init" wrote it.
func bundleOf040(t *testing.T) string {
	return filepath.Join(released.Files(t, released.V0_4+"-kubernetes", "fresh"), "fresh/locks")
}

// frozenBundleOf040 returns that bundle after these steps: the edits "labels" and "claim", a new file webhook-url,
// and "generate add-node --id d --replace b" of the same program.
func frozenBundleOf040(t *testing.T) string {
	return filepath.Join(released.Files(t, released.V0_4+"-kubernetes", "frozen"), "frozen/locks")
}

// fields returns all values of the objects that a bundle gives, by their paths. It leaves out the names of the immutable Secret.
func fields(t *testing.T, dir string) map[string]any {
	all := map[string]any{}
	for kind, texts := range build(t, dir) {
		for _, text := range texts {
			var object map[string]any
			err := yaml.Unmarshal(text, &object)
			if err != nil {
				t.Fatal(err)
			}
			metadata, _ := object["metadata"].(map[string]any)
			if object["immutable"] == true {
				metadata["name"], object["data"] = "config", nil
			}
			flatten(all, fmt.Sprint(kind, " ", metadata["name"]), object)
		}
	}
	maps.DeleteFunc(all, func(path string, _ any) bool { return strings.HasSuffix(path, "volumes/config/secret/secretName") })
	return all
}

// flatten names the elements of a list by their positions, unless their order doesn't matter.
func flatten(all map[string]any, path string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for key, inner := range value {
			flatten(all, path+"/"+key, inner)
		}
	case []any:
		isSet := slices.Contains([]string{"volumes", "volumeMounts", "ports", "env"}, filepath.Base(path))
		for i, inner := range value {
			element, _ := inner.(map[string]any)
			key := any(i)
			if isSet && element["name"] != nil {
				key = element["name"]
			}
			flatten(all, fmt.Sprint(path, "/", key), inner)
			if filepath.Base(path) == "env" {
				all[fmt.Sprint(path, "/", key, "/expands")] = expands(element, value[:i])
			}
		}
	case nil:
	default:
		all[path] = value
	}
}

// expands reports whether a variable refers to an earlier one. Only for that does the order of variables matter.
func expands(variable map[string]any, earlier []any) bool {
	return slices.ContainsFunc(earlier, func(other any) bool {
		return strings.Contains(fmt.Sprint(variable["value"]), fmt.Sprintf("$(%s)", other.(map[string]any)["name"]))
	})
}

type fileEdit struct{ file, pattern, replacement string }

var carriedEdits = map[string][]fileEdit{
	"labels":        {{kustomization, atTheEnd, "labels:\n  - pairs: {release: monitoring} # why\n"}},
	"common labels": {{kustomization, atTheEnd, "commonLabels: {team: a}\n"}},
	"claim":         {{manifests, `( +)accessModes:`, "${1}storageClassName: fast\n$0"}, {manifests, "2Gi", "5Gi"}},
	"selector":      {{manifests, `(?s)(kind: StatefulSet.*?matchLabels: \{)(.*?labels: \{)`, "${1}team: a, ${2}team: a, "}},
	"pod": {
		{manifests, `( +)automountServiceAccountToken`, "${1}tolerations: [{operator: Exists}]\n${1}imagePullSecrets: [{name: r}]\n$0"},
		{manifests, `runAsUser: 65532, runAsGroup: 65532, `, ""},
		{manifests, `memory: 256Mi`, "memory: 2Gi"},
		{manifests, ` +limits: .*\n`, ""},
		{manifests, `preferredDuring(?s:.*?)(\n      containers)`, "requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: rack}]$1"},
	},
	"containers": {
		{manifests, `( +)- \{name: POD_NAME.*\n`, "$0$1- {name: WHO, value: $$(POD_NAME)}\n"},
		{manifests, `( +)- \{name: data, mountPath.*\n`, "$0$1- {name: own, mountPath: /own}\n        - {name: sidecar, image: other, command: [sleep]}\n"},
		{manifests, `( +)volumes:\n`, "$0$1  - {name: own, emptyDir: {}}\n"},
		{manifests, `( +)image: .*\n`, "$0${1}args: [serve, --log-level, debug]\n"},
	},
	"ports": {
		{manifests, `(name: "locks-b"\nspec:\n)((?s:.*?)port: 5225)`, "$1  type: NodePort\n$2, nodePort: 30225"},
		{manifests, `(name: "locks-c"\n(?s:.*?))port: 5280`, "${1}port: 443, targetPort: 5280"},
		{manifests, `containerPort: 5225`, "$0, hostPort: 5225"},
		{manifests, `( +)- podSelector: \{\}\n`, "$0$1- ipBlock: {cidr: 192.0.2.0/24}\n"},
	},
	"ports with a protocol": {
		{manifests, `(name: "locks-b"\nspec:\n)((?s:.*?)port: 5225)`, "$1  type: NodePort\n$2, protocol: TCP, nodePort: 30225"},
		{manifests, `(name: "locks-c"\n(?s:.*?))port: 5280`, "${1}port: 443, protocol: TCP, targetPort: admin"},
		{manifests, `name: client, containerPort: 5225`, "name: tcp-client, containerPort: 5225, protocol: TCP"},
	},
	"another operator": {{manifests, `monitoring.coreos.com/v1`, "az$0"}},
	"anchors": {
		{kustomization, `namespace: `, "$0&namespace "},
		{kustomization, atTheEnd, "commonAnnotations: {home: *namespace}\n"},
	},
	"objects": {
		{manifests, `apiVersion: networking.k8s.io/v1\n(?s:.*?)\n---\n`, ""},
		{manifests, `15 3 \* \* \*`, "0 1 * * *"},
		{manifests, `interval: 5s`, "interval: 30s"},
		{manifests, atTheEnd, "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: own}, data: {a: 'on'}}\n"},
	},
	"no monitoring": {{manifests, `---\n# For the Prometheus operator(?s:.*)`, ""}, {kustomization, `, monitoring/prometheus-rule.yaml`, ""}},
	"no rules":      {{kustomization, `, monitoring/prometheus-rule.yaml`, ""}},
	"own patches and Secrets": {
		{manifests, `terminationGracePeriodSeconds: 30`, "terminationGracePeriodSeconds: 40"},
		{kustomization, `immutable: true\n`, "$0      annotations: {owner: me}\n"},
		{kustomization, atTheEnd, `  - {name: own, literals: [a=b]}
patches:
  - patch: '{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: locks}, spec: {template: {spec: {terminationGracePeriodSeconds: 50}}}}'
`},
	},
	"Windows": {{manifests, `2Gi\}\}\n`, "5Gi}}\r\n"}, {kustomization, `^`, "\ufeffcommonAnnotations: {a: b}\r\n"}},
}

// A field has its edited value, and otherwise that of an unedited bundle.
func TestConversionKeepsEachEditAndBringsTheRest(t *testing.T) {
	unedited := bundleOf040(t)
	plainBefore := fields(t, unedited)
	changeAt(t, afterRecording, unedited, render)
	plainAfter := fields(t, unedited)
	if plainAfter["ServiceMonitor locks/kind"] == nil || plainAfter["PrometheusRule locks/kind"] == nil {
		t.Error("the conversion has turned the monitoring off")
	}

	for name, edits := range carriedEdits {
		t.Run(name, func(t *testing.T) {
			dir := bundleOf040(t)
			for _, e := range edits {
				edit(t, dir, e.file, e.pattern, e.replacement)
			}
			before := fields(t, dir)
			for range 2 {
				warnings := changeAt(t, afterRecording, dir, render).Warnings
				if warnings != nil {
					t.Errorf("got the warnings %v", warnings)
				}
			}
			compareFields(t, fields(t, dir), withEdits(plainAfter, plainBefore, before), plainBefore)
		})
	}
}

// withEdits returns base with what differs between plain and edited.
func withEdits(base, plain, edited map[string]any) map[string]any {
	result := maps.Clone(base)
	for path := range base {
		object, _, _ := strings.Cut(path, "/")
		isRemoved := plain[path] != nil && edited[path] == nil || plain[object+"/kind"] != nil && edited[object+"/kind"] == nil
		if isRemoved {
			delete(result, path)
		}
	}
	for path, value := range edited {
		if plain[path] != value {
			result[path] = value
		}
	}
	return result
}

// compareFields ignores labels and annotations on what the bundle lacked before, because an overlay gives them to all.
func compareFields(t *testing.T, got, want, plainBefore map[string]any) {
	for path, value := range want {
		if got[path] != value {
			t.Errorf("%s is %v, want %v", path, got[path], value)
		}
	}
	for path, value := range got {
		object, _, _ := strings.Cut(path, "/")
		isOnNew := plainBefore[object+"/kind"] == nil && strings.Contains(path, "/metadata/") || strings.Contains(path, "topologySpread")
		if want[path] == nil && !isOnNew {
			t.Errorf("%s is %v, want none", path, value)
		}
	}
}

func replaceB(b *deploy.Bundle, o deploy.Options) (deploy.Change, error) {
	return deploy.ReplaceNode(b, "b", deploy.Node{ID: "d"}, o)
}

// Without an overlay, an edit froze the files, so the changes may be older than the conversion.
func TestEditedBundleGetsAWebhookAnImageAndANode(t *testing.T) {
	for _, wasFrozen := range []bool{false, true} {
		dir := bundleOf040(t)
		for _, e := range slices.Concat(carriedEdits["labels"], carriedEdits["claim"]) {
			edit(t, dir, e.file, e.pattern, e.replacement)
		}
		before := nodesOf(t, build(t, dir))

		write(t, filepath.Join(dir, "webhook-url"), "http://127.0.0.1:9/\n")
		if wasFrozen {
			dir = frozenBundleOf040(t)
		}
		edit(t, dir, deploy.SpecFile, `(?m)^image = .*`, "image = 'localhost/ticketing:next'")
		b := changeAt(t, afterRecording, dir, render)
		if !wasFrozen {
			b = changeAt(t, afterRecording, dir, replaceB)
		}
		if b.Warnings != nil || !strings.Contains(read(t, filepath.Join(dir, kustomization)), "# why") {
			t.Errorf("got the warnings %v, or lost a comment", b.Warnings)
		}

		objects := build(t, dir)
		after, pods := nodesOf(t, objects), podsOf(t, objects)
		secret := mountedSecrets(t, pods, decode[core.Secret](t, objects, "Secret"))["config"]
		checkMounts(t, mustSpec(t, b), pods[0].Volumes[0], secret)
		if secret.Data["d_webhook-url"] == nil || pods[0].Containers[0].Image != "localhost/ticketing:next" {
			t.Errorf("the webhook or the image hasn't arrived: %+v", pods[0])
		}
		var services []string
		for _, service := range decode[core.Service](t, objects, "Service") {
			services = append(services, service.Name)
		}
		if !slices.Contains(services, "locks-d") || slices.Contains(services, "locks-b") {
			t.Errorf("got the services %v", services)
		}
		before.Spec.Template = after.Spec.Template // the only part that Kubernetes lets change
		if !reflect.DeepEqual(before, after) {
			t.Errorf("got %+v\nwant %+v", after, before)
		}
	}
}

func mustSpec(t *testing.T, b *deploy.Bundle) deploy.Spec {
	s, err := b.Spec()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestConversionWarnsOfWhatItCannotCarryUntilThatIsMoved(t *testing.T) {
	dir := bundleOf040(t)
	write(t, filepath.Join(dir, "nodes/a/extra"), "mine")
	edit(t, dir, kustomization, `    files:\n`, "    literals: [password=hunter2]\n$0      - a_extra=nodes/a/extra\n")
	edit(t, dir, manifests, `image: .*`, "image: mine:1")
	write(t, filepath.Join(dir, "nodes/a/certs/own.pem"), "mine") // Load takes it for a data directory
	edit(t, dir, kustomization, `    files:\n`, "$0      - a_own=nodes/a/certs/own.pem\n")
	edit(t, dir, kustomization, `immutable: true`, "disableNameSuffixHash: true")
	edit(t, dir, kustomization, atTheEnd, "patchesStrategicMerge: ['{apiVersion: v1, kind: Service, metadata: {name: locks-a}}']\n")
	wanted := []string{"a_extra=nodes/a/extra", "own.pem", "your literals", "the image mine:1", "a fixed name", "undo your patchesStrategic"}
	for range 2 {
		warnings := deploy.Faults(changeAt(t, afterRecording, dir, render).Warnings).Error()
		for _, want := range wanted {
			if !strings.Contains(warnings, want) || strings.Contains(warnings, "hunter2") {
				t.Errorf("want %q and no secret in\n%s", want, warnings)
			}
		}
	}
	saved, image := read(t, filepath.Join(dir, kustomization+".edited")), podsOf(t, build(t, dir))[0].Containers[0].Image
	if !strings.Contains(saved, "hunter2") || image != "mine:1" {
		t.Error("an edit is lost")
	}
}

// Prometheus selects rules by a label, so the alerts would end.
func TestConversionWarnsOfEditedRules(t *testing.T) {
	dir := bundleOf040(t)
	edit(t, dir, "monitoring/prometheus-rule.yaml", `metadata:\n`, "$0  labels: {release: mine}\n")
	warnings := deploy.Faults(changeAt(t, afterRecording, dir, render).Warnings).Error()
	if !strings.Contains(warnings, "prometheus-rule.yaml.edited") {
		t.Errorf("got the warnings %q", warnings)
	}
}

// In another namespace, the pods would get new volumes.
func TestConversionKeepsAnEditedNamespaceButNotAnImageThatWasJustReplaced(t *testing.T) {
	dir := bundleOf040(t)
	edit(t, dir, kustomization, `namespace: .*`, "namespace: mine")
	edit(t, dir, manifests, `image: .*`, "image: mine:1")
	edit(t, dir, deploy.SpecFile, `(?m)^image = .*`, "image = 'mine:2'")
	warnings := changeAt(t, afterRecording, dir, render).Warnings

	nodes := nodesOf(t, build(t, dir))
	image := nodes.Spec.Template.Spec.Containers[0].Image
	if nodes.Namespace != "mine" || image != "mine:2" || len(warnings) != 1 {
		t.Errorf("got the namespace %s, the image %s and the warnings %v", nodes.Namespace, image, warnings)
	}
}

func TestConversionWithADamagedManifestLeavesNothingToMove(t *testing.T) {
	dir := bundleOf040(t)
	write(t, filepath.Join(dir, "MANIFEST.json"), "{")
	changeAt(t, afterRecording, dir, render)
	warnings := changeAt(t, afterRecording, dir, render).Warnings
	if warnings != nil {
		t.Errorf("got the warnings %v", warnings)
	}
}

func TestConversionNamesADeletedServiceThatReturns(t *testing.T) {
	dir := bundleOf040(t)
	edit(t, dir, manifests, `# For clients of node c(?s:.*?)\n---\n`, "")
	notes := deploy.Faults(changeAt(t, afterRecording, dir, render).Notes).Error()
	if strings.Count(notes, "lacked the Service") != 1 || !strings.Contains(notes, "Service locks-c") {
		t.Errorf("got the notes %s", notes)
	}
}

func TestConversionOfAnInvalidFileChangesNothing(t *testing.T) {
	dir := bundleOf040(t)
	edit(t, dir, manifests, `replicas: 3`, "replicas: [")
	b, err := deploy.Load(dir)
	if err == nil {
		_, err = render(b, deploy.Options{})
	}
	if err == nil || !strings.Contains(err.Error(), "kubernetes.yaml: yaml: line") {
		t.Errorf("got the error %v", err)
	}
}
