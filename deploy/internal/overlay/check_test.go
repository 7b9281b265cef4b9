package overlay

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
)

const plain = "namespace: locks\nresources: [./kubernetes/base]\n"

var testCluster = Cluster{
	Name: "orders", Namespace: "locks", Image: "example.com/ticketing:11", Replicas: 3, Ports: map[string]int{"client": 5225, "raft": 5227},
	OTLPEndpoint: "http://collector:4318", Services: []string{"orders-a"}, FormerServices: []string{"orders-b"},
	Settings: []config.Key{{Name: "log_level", Env: "TICKETING_LOG_LEVEL", Flag: "log-level"}},
	File:     func(name string) []byte { return testFiles[name] },
}

var testFiles = map[string][]byte{
	"scale.yaml":              []byte("{kind: StatefulSet, metadata: {name: orders}, spec: {replicas: 5}}"),
	"mine/kustomization.yaml": []byte("patches: [{path: scale.yaml}]"),
	"mine/scale.yaml":         []byte("{kind: StatefulSet, metadata: {name: orders}, spec: {replicas: 7}}"),
}

func patched(kind, name, patch string) string {
	return plain + fmt.Sprintf("patches: [{target: {kind: %s, name: %s}, patch: %q}]", kind, name, patch)
}

func withPod(spec string) string {
	return patched("StatefulSet", "orders", "{spec: {template: {spec: "+spec+"}}}")
}

func withServer(fields string) string {
	return withPod("{containers: [{name: ticketing, " + fields + "}]}")
}

func withPorts(ports string) string {
	return patched("Service", "orders-a", "{spec: {ports: ["+ports+"]}}")
}

func withTarget(target string) string {
	return plain + "patches: [{target: " + target + ", patch: '[{op: add, path: /spec/template/spec/containers/0/image, value: old}]'}]"
}

func withOperation(pointer, value string) string {
	return patched("StatefulSet", "orders", "[{op: add, path: /spec/template/spec"+pointer+", value: "+value+"}]")
}

func inBackups(pointer, value string) string {
	return patched("CronJob", "orders-backup", "[{op: replace, path: /spec/jobTemplate/spec/template/spec"+pointer+", value: "+value+"}]")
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

	withPod("{containers: [{name: ticketing, image: old}]}"):                                           "the image old",
	withPod("{containers: [{name: sidecar, image: other}]}"):                                           "",
	withPod("{containers: [{name: ticketing, $patch: delete}]}"):                                       "deletes the container",
	withPod("{containers: [{name: sidecar, env: [{name: OTEL_EXPORTER_OTLP_ENDPOINT, value: own}]}]}"): "",
	withPod("{volumes: [{name: config, secret: null, projected: {}}]}"):                                "replaces the volume config",
	withPod("{volumes: [{name: config, secret: {items: []}}]}"):                                        "patches items",
	withPod("{volumes: [{name: config, secret: {defaultMode: 256}}]}"):                                 "",
	withOperation("/containers/0/image", "old"):                                                        "the image old",
	withOperation("/volumes/0/secret/secretName", "mine"):                                              "patches secretName",
	withOperation("/tolerations", "[{operator: Exists}]"):                                              "",

	withOperation("/containers/0/env", "[{name: POD_NAME}]"):            "otlp_endpoint",
	withOperation("/containers/0/env/-", "{name: TICKETING_LOG_LEVEL}"): "outranks log_level",
	withOperation("/containers/0/volumeMounts", "[{mountPath: /own}]"):  "a revoked token works",
	withOperation("/containers/0/volumeMounts/-", "{mountPath: /own}"):  "",
	withOperation("/containers/0", "{name: sidecar, image: other}"):     "",

	withServer("env: [{name: OTEL_EXPORTER_OTLP_ENDPOINT, value: old}]"): "otlp_endpoint",
	withServer("env: [{name: OTEL_EXPORTER_OTLP_ENDPOINT}]"):             "",
	withServer("args: [serve, --log-level=debug]"):                       "outranks log_level",
	withServer("args: [serve, --log-level-of-raft]"):                     "",
	withServer("ports: [{name: raft, containerPort: 1}]"):                "leads the port raft to 1",

	withPorts("{name: tcp-client, port: 1}"):                                         "leads the port tcp-client to 1",
	withPorts("{name: client, port: 443, targetPort: 5225}"):                         "",
	withPorts("{name: client, port: 443, targetPort: client}, {name: own, port: 1}"): "",

	withTarget("{name: ord.*, kind: Stateful.*}"):                   "the image old",
	withTarget("{labelSelector: app.kubernetes.io/name=ticketing}"): "the image old",
	withTarget("{kind: Deployment}"):                                "",
	withTarget("{kind: StatefulSet, labelSelector: app=mine}"):      "",

	inBackups("/containers/0/image", "old"):                         "the image old",
	inBackups("/volumes/1/secret/secretName", "mine"):               "patches secretName",
	inBackups("/volumes/0/persistentVolumeClaim/claimName", "mine"): "",

	plain + "components: [mine]": "sets 7 replicas",
	plain + "namePrefix: prod-":  "has a namePrefix",

	patched("NetworkPolicy", "orders", "{spec: {ingress: [{ports: [{port: 5200, endPort: 5300}]}]}}"):        "",
	patched("NetworkPolicy", "orders", "[{op: add, path: /spec/ingress/-, value: {ports: [{port: 1}]}}]"):    "",
	patched("NetworkPolicy", "orders", "[{op: add, path: /spec/ingress, value: [{ports: [{port: 5225}]}]}]"): "the port 5227",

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
