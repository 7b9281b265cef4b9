package checks

import (
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	policy "k8s.io/api/policy/v1"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/yaml"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy"
)

// build returns the objects that "kubectl apply -k" sends, by kind.
func build(t *testing.T, dir string) map[string][][]byte {
	t.Helper()
	objects, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), dir)
	if err != nil {
		t.Fatal(err)
	}
	list := map[string][][]byte{}
	for _, object := range objects.Resources() {
		text, err := object.AsYAML()
		if err != nil {
			t.Fatal(err)
		}
		list[object.GetKind()] = append(list[object.GetKind()], text)
	}
	return list
}

// objectsIn returns the objects of a file, by kind.
func objectsIn(t *testing.T, file []byte) map[string][][]byte {
	t.Helper()
	list := map[string][][]byte{}
	for text := range strings.SplitSeq(string(file), "\n---\n") {
		var object struct{ Kind string }
		if err := yaml.Unmarshal([]byte(text), &object); err != nil {
			t.Fatal(err)
		}
		list[object.Kind] = append(list[object.Kind], []byte(text))
	}
	return list
}

// decode decodes all objects of a kind. Unknown fields fail the test.
func decode[T any](t *testing.T, objects map[string][][]byte, kind string) (list []T) {
	t.Helper()
	for _, text := range objects[kind] {
		var v T
		if err := yaml.UnmarshalStrict(text, &v); err != nil {
			t.Fatalf("%s: %v", kind, err)
		}
		list = append(list, v)
	}
	if list == nil {
		t.Fatalf("no object of kind %s", kind)
	}
	return list
}

// monitor has the fields of the Prometheus operator's ServiceMonitor that are used here.
type monitor struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Metadata   struct {
		Name      string            `json:"name"`
		Namespace string            `json:"namespace"`
		Labels    map[string]string `json:"labels"`
	} `json:"metadata"`
	Spec struct {
		Selector struct {
			MatchLabels map[string]string `json:"matchLabels"`
		} `json:"selector"`
		Endpoints []struct {
			Port, Path, Scheme, Interval string
			Params                       map[string][]string
			Relabelings                  []struct {
				Action, TargetLabel, Replacement string
				SourceLabels                     []string
			}
			TLSConfig struct {
				ServerName string `json:"serverName"`
				CA         struct {
					Secret struct {
						Name string `json:"name"`
						Key  string `json:"key"`
					} `json:"secret"`
				} `json:"ca"`
			} `json:"tlsConfig"`
			Authorization struct {
				Type        string `json:"type"`
				Credentials struct {
					Name string `json:"name"`
					Key  string `json:"key"`
				} `json:"credentials"`
			} `json:"authorization"`
		} `json:"endpoints"`
	} `json:"spec"`
}

// All manifests are valid, and their references to each other match.
func TestKubernetesManifestsAreValid(t *testing.T) {
	for _, nodes := range []int{1, 3, 5} {
		s := specOf(nodes, deploy.TargetKubernetes)
		b, dir := rendered(t, s)
		useExamples(t, dir, "kubernetes/monitoring")
		objects := build(t, dir)
		setup := objectsIn(t, b.File("setup.yaml"))
		decode[core.Namespace](t, setup, "Namespace")
		secrets := decode[core.Secret](t, objects, "Secret")
		secret, scraped := secrets[0], secrets[2]
		services := decode[core.Service](t, objects, "Service")
		set := decode[apps.StatefulSet](t, objects, "StatefulSet")[0]
		budget := decode[policy.PodDisruptionBudget](t, objects, "PodDisruptionBudget")[0]
		network := decode[networking.NetworkPolicy](t, objects, "NetworkPolicy")[0]
		scraping := decode[monitor](t, objects, "ServiceMonitor")[0]
		backup := decode[batch.CronJob](t, objects, "CronJob")[0].Spec.JobTemplate.Spec.Template
		claim := decode[core.PersistentVolumeClaim](t, setup, "PersistentVolumeClaim")[0]
		reader := decode[core.Pod](t, objectsIn(t, b.File("backup-reader.yaml")), "Pod")[0]

		if objects["Namespace"] != nil || objects["PersistentVolumeClaim"] != nil {
			t.Error("kubectl delete -k would delete the namespace or the backups")
		}
		if len(objects["PrometheusRule"]) != 1 {
			t.Error("no PrometheusRule")
		}
		if reader.Spec.Volumes[0].PersistentVolumeClaim.ClaimName != claim.Name || reader.Namespace != set.Namespace || claim.Namespace != set.Namespace {
			t.Errorf("the reader can't reach the backups: %+v", reader)
		}
		if backup.Spec.Volumes[0].PersistentVolumeClaim.ClaimName != claim.Name || !slices.ContainsFunc(network.Spec.Ingress[0].From, func(p networking.NetworkPolicyPeer) bool {
			return maps.Equal(p.PodSelector.MatchLabels, backup.Labels)
		}) {
			t.Errorf("the backup can't reach the nodes or its volume: %+v", backup)
		}
		pods := set.Spec.Template.Labels
		for name, selector := range map[string]map[string]string{
			"the set": set.Spec.Selector.MatchLabels, "the budget": budget.Spec.Selector.MatchLabels, "the policy": network.Spec.PodSelector.MatchLabels,
			"the headless service": services[0].Spec.Selector,
		} {
			for k, v := range selector {
				if pods[k] != v {
					t.Errorf("%s selects %v, but the pods have the labels %v", name, selector, pods)
				}
			}
		}
		for k, v := range scraping.Spec.Selector.MatchLabels {
			if services[0].Labels[k] != v {
				t.Errorf("the ServiceMonitor selects %v, but the headless service doesn't match", scraping.Spec.Selector.MatchLabels)
			}
		}
		if e := scraping.Spec.Endpoints[0]; scraped.Data[e.Authorization.Credentials.Key] == nil || scraped.Data[e.TLSConfig.CA.Secret.Key] == nil || e.Authorization.Credentials.Name != scraped.Name {
			t.Errorf("the ServiceMonitor's credentials %+v don't match the secret %v", e, scraped.Name)
		}
		if *set.Spec.Replicas != int32(nodes) || set.Spec.ServiceName != services[0].Name || len(services) != nodes+1 || services[0].Spec.ClusterIP != "None" {
			t.Errorf("got %d replicas for %d nodes, service %q", *set.Spec.Replicas, nodes, set.Spec.ServiceName)
		}
		checkMounts(t, s, set.Spec.Template.Spec.Volumes[0], secret)
		checkMounts(t, s, backup.Spec.Volumes[1], secret)
		// Each pod sees only its own files, at the path where all commands look for them.
		if m, env := set.Spec.Template.Spec.Containers[0].VolumeMounts[0], set.Spec.Template.Spec.Containers[0].Env[0]; m.MountPath != "/etc/ticketing" ||
			m.SubPathExpr != "$("+env.Name+")" || env.ValueFrom.FieldRef.FieldPath != "metadata.name" {
			t.Errorf("the nodes don't find their configuration: %+v", m)
		}
		if m := backup.Spec.Containers[0].VolumeMounts[0]; m.MountPath != "/etc/ticketing" || m.SubPath != s.Name+"-0" {
			t.Errorf("the backup doesn't find its configuration: %+v", m)
		}
	}
}

// releasedSet has the fields of a released StatefulSet that Kubernetes doesn't allow to change.
const releasedSet = `
serviceName: orders-nodes
podManagementPolicy: Parallel
selector: {matchLabels: {app.kubernetes.io/name: ticketing, app.kubernetes.io/instance: orders}}
volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}
`

func TestExistingStatefulSetAcceptsTheManifestAndRestartsNoPod(t *testing.T) {
	_, dir := rendered(t, specOf(3, deploy.TargetKubernetes))
	got := decode[apps.StatefulSet](t, build(t, dir), "StatefulSet")[0].Spec
	want := apps.StatefulSetSpec{Replicas: got.Replicas, Template: got.Template}
	want.UpdateStrategy.Type = apps.OnDeleteStatefulSetStrategyType
	if err := yaml.UnmarshalStrict([]byte(releasedSet), &want); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v\nwant %+v, error %v", got, want, err)
	}
}

// checkMounts checks that each pod has a valid configuration and all files that it refers to.
func checkMounts(t *testing.T, s deploy.Spec, volume core.Volume, secret core.Secret) {
	t.Helper()
	if volume.Secret.SecretName != secret.Name || secret.Name == s.Name {
		t.Errorf("the Secret %s must have a hash in its name, and be mounted instead of %s", secret.Name, volume.Secret.SecretName)
	}
	files := map[string]string{}
	for _, item := range volume.Secret.Items {
		data, ok := secret.Data[item.Key]
		if !ok {
			t.Errorf("missing key in the Secret: %s", item.Key)
		}
		files[item.Path] = string(data)
	}
	if len(files) != len(secret.Data) || *volume.Secret.DefaultMode != 0o440 {
		t.Errorf("got %d mounted files of %d, mode %o", len(files), len(secret.Data), *volume.Secret.DefaultMode)
	}
	for i, n := range s.Nodes {
		checkConfig(t, s, files, s.Name+"-"+string(rune('0'+i)), n.ID)
	}
}

// checkConfig loads a pod's configuration like the server does.
func checkConfig(t *testing.T, s deploy.Spec, files map[string]string, pod, id string) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if rest, ok := strings.CutPrefix(name, pod+"/"); ok {
			write(t, path.Join(dir, rest), text)
		}
	}
	c, _, err := config.Load(config.Sources{File: path.Join(dir, "ticketing.toml")})
	if err != nil {
		t.Errorf("%s: %v", pod, err)
		return
	}
	if c.Cluster.NodeID != id || c.Cluster.DataDir != "/var/lib/ticketing" || c.Listen != ":5225" {
		t.Errorf("%s: unexpected configuration %+v", pod, c)
	}
	want := s.Name + "-" + id + "." + s.Namespace + ".svc:5225"
	if !slices.ContainsFunc(c.Cluster.Members, func(m config.Member) bool {
		return m.ID == id && m.Client == want && m.Raft == pod+"."+s.Name+"-nodes."+s.Namespace+".svc:5226"
	}) {
		t.Errorf("%s: unexpected members %v", pod, c.Cluster.Members)
	}
	if host, _, _ := strings.Cut(want, ":"); !certified(t, files[pod+"/tls/server.pem"], host) || !certified(t, files[pod+"/tls/admin.pem"], s.Name+"-nodes."+s.Namespace+".svc") {
		t.Errorf("%s: certificates don't match the service names", pod)
	}
}
