package checks

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"

	"github.com/ticketing-io/ticketing/deploy"
)

// edit replaces the first match of a pattern in a file of a bundle.
func edit(t *testing.T, dir, file, pattern, replacement string) {
	t.Helper()
	text := read(t, filepath.Join(dir, file))
	expression := regexp.MustCompile(pattern)
	match := expression.FindStringSubmatchIndex(text)
	if match == nil {
		t.Fatalf("%s has no %q", file, pattern)
	}
	replaced := expression.ExpandString(nil, replacement, text, match)
	write(t, filepath.Join(dir, file), text[:match[0]]+string(replaced)+text[match[1]:])
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// useExamples follows the overlay's instruction for the lines of examples that contain a text.
func useExamples(t *testing.T, dir, containing string) {
	t.Helper()
	name := filepath.Join(dir, "kustomization.yaml")
	head, body, _ := strings.Cut(read(t, name), "apiVersion")
	example := regexp.MustCompile(`(?m)^( *)# (.*` + containing + `.*)`)
	write(t, name, head+"apiVersion"+example.ReplaceAllString(body, "$1$2"))
}

// change runs a change on the bundle in a directory.
func change(t *testing.T, dir string, f func(*deploy.Bundle, deploy.Options) (deploy.Change, error)) *deploy.Bundle {
	t.Helper()
	return changeAt(t, time.Now(), dir, f)
}

func changeAt(
	t *testing.T, now time.Time, dir string, f func(*deploy.Bundle, deploy.Options) (deploy.Change, error),
) *deploy.Bundle {
	t.Helper()
	b, err := deploy.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	c, err := f(b, deploy.Options{Now: now})
	if err == nil {
		err = c.Bundle.Write(dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	return c.Bundle
}

func render(b *deploy.Bundle, o deploy.Options) (deploy.Change, error) {
	s, err := b.Spec()
	if err != nil {
		return deploy.Change{}, err
	}
	return deploy.Update(b, s, o)
}

func nodesOf(t *testing.T, objects map[string][][]byte) apps.StatefulSet {
	t.Helper()
	return decode[apps.StatefulSet](t, objects, "StatefulSet")[0]
}

// podsOf returns the pods of the nodes and of the backups.
func podsOf(t *testing.T, objects map[string][][]byte) []core.PodSpec {
	t.Helper()
	backup := decode[batch.CronJob](t, objects, "CronJob")[0].Spec.JobTemplate
	return []core.PodSpec{nodesOf(t, objects).Spec.Template.Spec, backup.Spec.Template.Spec}
}

// mountedSecrets returns the Secret of each volume of the pods. It fails if one isn't among the secrets.
func mountedSecrets(t *testing.T, pods []core.PodSpec, secrets []core.Secret) map[string]core.Secret {
	t.Helper()
	mounted := map[string]core.Secret{}
	for _, volume := range slices.Concat(pods[0].Volumes, pods[1].Volumes) {
		if volume.Secret == nil {
			continue
		}
		i := slices.IndexFunc(secrets, func(s core.Secret) bool { return s.Name == volume.Secret.SecretName && s.Namespace == "locks" })
		if i < 0 {
			t.Fatalf("the Secret %s is missing", volume.Secret.SecretName)
		}
		mounted[volume.Name] = secrets[i]
	}
	return mounted
}

func TestNewBundleNeedsNoPrometheusOperator(t *testing.T) {
	_, dir := rendered(t, specOf(3, deploy.TargetKubernetes))
	objects := build(t, dir)
	if objects["ServiceMonitor"] != nil || objects["PrometheusRule"] != nil {
		t.Error("it has objects of the operator")
	}

	useExamples(t, dir, "kubernetes/monitoring")
	edit(t, dir, deploy.SpecFile, `(?m)^target = `, "metrics = false\n$0")
	change(t, dir, render)
	if build(t, dir)["ServiceMonitor"] != nil {
		t.Error("a ServiceMonitor without metrics")
	}
}

func TestExamplesOfTheOverlayWorkAndOutlastARender(t *testing.T) {
	_, dir := rendered(t, specOf(3, deploy.TargetKubernetes))
	useExamples(t, dir, "")
	edit(t, dir, deploy.SpecFile, "ticketing:1.2", "ticketing:1.3")
	b := change(t, dir, render)
	if b.Warnings != nil {
		t.Errorf("got warnings %v", b.Warnings)
	}

	objects := build(t, dir)
	for _, pod := range podsOf(t, objects) {
		if len(pod.Tolerations) != 1 || len(pod.ImagePullSecrets) != 1 || !strings.HasSuffix(pod.Containers[0].Image, ":1.3") {
			t.Errorf("got the pod %+v", pod)
		}
	}
	set := nodesOf(t, objects).Spec
	claim := set.VolumeClaimTemplates[0]
	if claim.Spec.StorageClassName == nil || claim.Labels != nil || len(set.Selector.MatchLabels) != 2 {
		t.Errorf("got the claim %+v and the selector %v", claim, set.Selector)
	}
	if decode[monitor](t, objects, "ServiceMonitor")[0].Metadata.Labels["release"] == "" {
		t.Error("the ServiceMonitor lacks the label")
	}
}

// The manual's steps for Argo CD and Flux.
func TestManifestsInGitFindTheSecretsThatAreAppliedSeparately(t *testing.T) {
	s := specOf(3, deploy.TargetKubernetes)
	s.ClientTLS.Mode = deploy.TLSOwn
	s.ClientTLS.ClientCertificates = false
	_, signed := rendered(t, specOf(3, deploy.TargetKubernetes))
	_, dir := rendered(t, s)
	for _, file := range []string{"a/tls/server", "b/tls/server", "c/tls/server"} {
		for _, end := range []string{".pem", "-key.pem"} {
			write(t, filepath.Join(dir, "nodes", file+end), read(t, filepath.Join(signed, "nodes", file+end)))
		}
	}
	write(t, filepath.Join(dir, "webhook-url"), "http://127.0.0.1:9/\n") // short enough for one line of base64
	useExamples(t, dir, "kubernetes/monitoring")
	edit(t, dir, "kustomization.yaml", `  - "kubernetes/secrets"\n`, "")
	b := change(t, dir, render)

	git := t.TempDir()
	for _, f := range b.Files {
		isCopied := f.Path == "kustomization.yaml" || strings.HasPrefix(f.Path, "kubernetes/")
		if isCopied {
			write(t, filepath.Join(git, f.Path), string(f.Data))
		}
	}
	objects := build(t, git)
	if objects["Secret"] != nil || b.Warnings != nil {
		t.Errorf("got %d Secrets from git, and the warnings %v", len(objects["Secret"]), b.Warnings)
	}

	if !strings.Contains(deploy.Faults(b.Notes).Error(), "kubectl apply -k kubernetes/secrets") {
		t.Errorf("no note has the step for the Secrets: %v", b.Notes)
	}

	revoked, err := deploy.RotateToken(b, "alice", deploy.Options{})
	if err != nil || !strings.HasPrefix(revoked.Steps[0], "Apply the Secrets: kubectl apply -k DIR/kubernetes/secrets") {
		t.Errorf("a revocation has the steps %q and the error %v", revoked.Steps, err)
	}

	secrets := decode[core.Secret](t, build(t, filepath.Join(dir, "kubernetes/secrets")), "Secret")
	mounted := mountedSecrets(t, podsOf(t, objects), secrets)
	if mounted["config"].Annotations["kustomize.toolkit.fluxcd.io/prune"] != "disabled" {
		t.Errorf("a tool may prune the Secret: %v", mounted["config"].Annotations)
	}
	if mounted["ticketing-certificates"].Data["c_tls_server-key.pem"] == nil {
		t.Error("no certificate is reloaded")
	}
}

func TestRevocationChangesASecretThatRunningPodsSee(t *testing.T) {
	s := specOf(3, deploy.TargetKubernetes)
	s.Clients = append(s.Clients, deploy.Client{Name: "revoked"})
	_, dir := rendered(t, s)
	running := podsOf(t, build(t, dir))[0]
	change(t, dir, func(b *deploy.Bundle, o deploy.Options) (deploy.Change, error) {
		return deploy.RemoveClient(b, "revoked", o)
	})

	mount, volume := running.Containers[0].VolumeMounts[2], running.Volumes[1]
	isWhole := mount.SubPath == "" && mount.SubPathExpr == "" && volume.Secret.Items == nil
	if mount.MountPath != "/etc/ticketing-credentials" || mount.Name != volume.Name || !isWhole {
		t.Fatalf("the kubelet won't update %+v of %+v", mount, volume)
	}
	secret := decode[core.Secret](t, build(t, dir), "Secret")[1]
	tokens := string(secret.Data["b_tokens"])
	if secret.Name != volume.Secret.SecretName || secret.Immutable != nil || !strings.Contains(tokens, "web") || strings.Contains(tokens, "revoked") {
		t.Errorf("the Secret %s doesn't revoke the token", secret.Name)
	}
}

// A script may change the nodes' files without a render.
func TestEditWithoutARenderReachesNewPods(t *testing.T) {
	_, dir := rendered(t, specOf(3, deploy.TargetKubernetes))
	edit(t, dir, "nodes/b/ticketing.toml", `^`, "log_level = 'debug'\n")
	objects := build(t, dir)
	mounted := mountedSecrets(t, podsOf(t, objects), decode[core.Secret](t, objects, "Secret"))
	if !strings.Contains(string(mounted["config"].Data["b_ticketing.toml"]), "debug") {
		t.Error("the pods lack the edit")
	}
}

func TestPodsSpreadOverZonesAndOnlyVotersCountForADrain(t *testing.T) {
	_, dir := rendered(t, specOf(3, deploy.TargetKubernetes))
	pod := podsOf(t, build(t, dir))[0]
	spread := pod.TopologySpreadConstraints[0]
	if spread.TopologyKey != core.LabelTopologyZone || spread.WhenUnsatisfiable != core.ScheduleAnyway {
		t.Errorf("got %+v", spread)
	}
	path := pod.Containers[0].ReadinessProbe.HTTPGet.Path
	if path != "/readyz?voter" {
		t.Errorf("the readiness probe asks %s", path)
	}
}

// kustomize puts the containers of a patch first, and restart.sh and the README name none.
func TestKubectlExecFindsTheServerBehindASidecar(t *testing.T) {
	_, dir := rendered(t, specOf(3, deploy.TargetKubernetes))
	pod := nodesOf(t, build(t, dir)).Spec.Template
	if pod.Annotations["kubectl.kubernetes.io/default-container"] != pod.Spec.Containers[0].Name {
		t.Errorf("got the annotations %v", pod.Annotations)
	}
}

// Without a request, Kubernetes requests the limit. A fixed one would make a lower limit invalid.
func TestTheMemoryRequestAndGoFollowTheLimitOfAnOverlay(t *testing.T) {
	_, dir := rendered(t, specOf(3, deploy.TargetKubernetes))
	edit(t, dir, "kustomization.yaml", `\npatches:\n`, `$0  - target: {kind: StatefulSet}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/resources/limits/memory, value: 512Mi}
`)
	pods := podsOf(t, build(t, dir))
	node := pods[0].Containers[0].Resources
	if node.Limits.Memory().String() != "512Mi" || !node.Requests.Memory().IsZero() {
		t.Errorf("got %+v", node)
	}
	for _, pod := range pods {
		env := pod.Containers[0].Env
		source, limit := env[len(env)-2], env[len(env)-1] // Kubernetes expands only earlier variables
		field := source.ValueFrom.ResourceFieldRef
		isDerived := limit.Name == "GOMEMLIMIT" && limit.Value == "$("+source.Name+")000000"
		if !isDerived || field.Resource != "limits.memory" || field.Divisor.String() != "1Mi" {
			t.Errorf("got %+v", env)
		}
	}
}

func TestAnOverlayCanStillReplaceTheMemoryRequest(t *testing.T) {
	_, dir := rendered(t, specOf(3, deploy.TargetKubernetes))
	edit(t, dir, "kustomization.yaml", `\npatches:\n`, `$0  - target: {kind: StatefulSet}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/resources/requests/memory, value: 300Mi}
`)
	if got := podsOf(t, build(t, dir))[0].Containers[0].Resources; got.Requests.Memory().String() != "300Mi" {
		t.Errorf("got %+v", got)
	}
}

func TestAStuckBackupEndsBeforeTheNextAndFitsAQuota(t *testing.T) {
	_, dir := rendered(t, specOf(3, deploy.TargetKubernetes))
	job := decode[batch.CronJob](t, build(t, dir), "CronJob")[0].Spec.JobTemplate.Spec
	if job.ActiveDeadlineSeconds == nil || time.Duration(*job.ActiveDeadlineSeconds)*time.Second >= 24*time.Hour {
		t.Errorf("got the deadline %v", job.ActiveDeadlineSeconds)
	}
	if got := job.Template.Spec.Containers[0].Resources; got.Requests.Cpu().IsZero() || got.Limits.Memory().IsZero() {
		t.Errorf("got %+v", got)
	}
}
