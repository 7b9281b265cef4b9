package overlay

import (
	"fmt"
	"strings"
	"testing"
)

const plain = "namespace: locks\nresources: [./kubernetes/base]\n"

var testCluster = Cluster{
	Name: "orders", Namespace: "locks", Image: "example.com/ticketing:11", Replicas: 3, Ports: []int{5225, 5227},
	OTLPEndpoint: "http://collector:4318", FormerServices: []string{"orders-b"},
	File: func(name string) []byte {
		if name != "scale.yaml" {
			return nil
		}
		return []byte("{kind: StatefulSet, metadata: {name: orders}, spec: {replicas: 5}}")
	},
}

func patched(kind, name, patch string) string {
	return plain + fmt.Sprintf("patches: [{target: {kind: %s, name: %s}, patch: %q}]", kind, name, patch)
}

func withPod(spec string) string {
	return patched("StatefulSet", "orders", "{spec: {template: {spec: "+spec+"}}}")
}

func withOperation(pointer, value string) string {
	return patched("StatefulSet", "orders", "[{op: add, path: /spec/template/spec"+pointer+", value: "+value+"}]")
}

// checkCases has overlays with a part of their only finding, or with "" if they have none.
var checkCases = map[string]string{
	plain:                          "",
	"namespace: locks":             "doesn't list kubernetes/base",
	"resources: [kubernetes/base]": `has the namespace ""`,
	"resources: [":                 "is invalid",
	LeftMark + "Move X\n" + plain:  "Move X. Then delete",
	plain + "patches: [{path: ./scale.yaml}]":                             "sets 5 replicas",
	plain + "patchesStrategicMerge: [scale.yaml]":                         "sets 5 replicas",
	plain + "replicas: [{name: orders, count: 1}]":                        "sets 1 replicas",
	plain + "replicas: [{name: orders, count: 3}, {name: app, count: 1}]": "",

	plain + "images: [{name: example.com/ticketing, newTag: '1'}]":       "has 1 below images",
	plain + "images: [{name: example.com/ticketing, digest: sha256:0}]":  "has sha256:0 below images",
	plain + "images: [{name: example.com/ticketing, newTag: '11'}]":      "",
	plain + "images: [{name: example.com/ticketing, newName: mirror/t}]": "",
	plain + "images: [{name: example.com/tick, newTag: '1'}]":            "",

	withPod("{containers: [{name: ticketing, image: old}]}"):                                     "the image old",
	withPod("{containers: [{name: sidecar, image: other}]}"):                                     "",
	withPod("{containers: [{name: ticketing, ports: [{containerPort: 5227, $patch: delete}]}]}"): "deletes the port 5227",
	withPod("{containers: [{env: [{name: OTEL_EXPORTER_OTLP_ENDPOINT, value: old}]}]}"):          "otlp_endpoint",
	withPod("{containers: [{env: [{name: OTEL_EXPORTER_OTLP_ENDPOINT}]}]}"):                      "",
	withPod("{volumes: [{name: config, secret: {items: []}}]}"):                                  "patches items",
	withPod("{volumes: [{name: config, secret: {defaultMode: 256}}]}"):                           "",
	withOperation("/containers/0/image", "old"):                                                  "the image old",
	withOperation("/volumes/0/secret/secretName", "mine"):                                        "patches secretName",
	withOperation("/tolerations", "[{operator: Exists}]"):                                        "",

	patched("StatefulSet", "orders", "{$patch: delete}"):                               "deletes the generated StatefulSet",
	patched("StatefulSet", "app", "{spec: {replicas: 1}}"):                             "",
	patched("Service", "orders-b", "{spec: {type: NodePort}}"):                         "whose node was removed",
	patched("Service", "orders-a", "{spec: {type: NodePort}}"):                         "",
	patched("NetworkPolicy", "orders", "{spec: {ingress: [{ports: [{port: 5225}]}]}}"): "the port 5227",
	patched("NetworkPolicy", "orders", "{spec: {ingress: [{from: []}]}}"):              "",
}

func TestCheckFindsWhatKeepsAChangeFromThePods(t *testing.T) {
	for text, want := range checkCases {
		findings := Check([]byte(text), testCluster)
		isRight := want == "" && findings == nil || want != "" && len(findings) == 1 && strings.Contains(fmt.Sprint(findings), want)
		if !isRight {
			t.Errorf("got %q, want %q for\n%s", findings, want, text)
		}
	}
}

// No files make Check or Carry panic, and what Carry writes can be read.
func FuzzOverlay(f *testing.F) {
	const unedited = "{kind: StatefulSet, metadata: {name: orders}, spec: {containers: [{name: a, ports: [{containerPort: 1}]}]}}"
	for text := range checkCases {
		f.Add(text, strings.Replace(unedited, "containerPort: 1", "port: [2]", 1))
	}
	f.Add("secretGenerator: [{name: [a]}, {name: orders, files: [1]}]\npatches: {a: b}", "a\n---\n[b]")
	f.Fuzz(func(t *testing.T, kustomization, manifests string) {
		Check([]byte(kustomization), testCluster)
		carried, err := Carry(Earlier{
			Name: "orders", Kustomization: []byte(kustomization), Manifests: []byte(manifests), Unedited: []byte(unedited),
			IsOwnFile: func(string) bool { return true },
		})
		if err != nil {
			return
		}
		_, err = documents([]byte(carried.Objects))
		if err != nil {
			t.Errorf("%v in\n%s", err, carried.Objects)
		}
	})
}
