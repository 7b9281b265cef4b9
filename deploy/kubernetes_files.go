package deploy

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/internal/overlay"
)

// kustomizationFile is the name by which kustomize finds the description of a directory. At the top of a bundle, it is the user's overlay.
const kustomizationFile = "kustomization.yaml"

// baseManifests has all objects of the base.
const baseManifests = overlay.Base + "/cluster.yaml"

// podFileNames are the generated files that a node may have in the immutable Secret.
var podFileNames = []string{
	"admin-credentials", "ticketing.toml", "tokens", clusterCAs, nodeCert, nodeKey, serverCert, serverKey, adminCert, adminKey, clientCAs,
	revision.MadeFile, revision.File,
}

// podsView is the data for the templates of Kubernetes.
type podsView struct {
	*view
	SecretName string // of the immutable Secret
	Reloaded   []reloadedSecret
}

// reloadedSecret is a Secret that pods mount whole at /etc/ticketing-PART, where the server watches it.
type reloadedSecret struct {
	Part  string
	Files []podFile
}

// podFile is a node's file in a Secret.
type podFile struct {
	Key    string
	Source string // below the bundle's directory nodes
	Path   string // in the volume of the immutable Secret
}

// asPods returns the Spec for Kubernetes, which may be one of several targets.
func (s Spec) asPods() Spec {
	s.Target, s.Targets = TargetKubernetes, nil
	return s
}

// kubernetesFiles adds the manifests and the script. It must be called after the files of the nodes and of the monitoring have been added.
func (m *maker) kubernetesFiles() error {
	if !m.s.inPods() {
		return nil
	}
	pods := *m
	pods.s = m.s.asPods()
	v := pods.podsView()

	parts := map[string]string{
		overlay.Base + "/" + kustomizationFile:       "part-base",
		baseManifests:                                "kubernetes.yaml",
		overlay.Monitoring + "/" + kustomizationFile: "part-monitoring",
		overlay.Secrets + "/" + kustomizationFile:    "part-secrets",
		"nodes/" + kustomizationFile:                 "node-secrets",
	}
	if v.Scraped {
		parts["monitoring/"+kustomizationFile] = "metrics-secret"
		parts[overlay.Monitoring+"/service-monitor.yaml"] = "service-monitor.yaml"
		rules := pods.s.prometheusRule(m.out.File(rulesFile))
		m.out.put(overlay.Monitoring+"/prometheus-rule.yaml", modeOpen, rules)
	}
	for name, template := range parts {
		text, err := expand(template, v)
		if err != nil {
			return err
		}
		m.out.put(name, modeOpen, text)
	}

	script, err := expand("restart.sh", v)
	m.putText("restart.sh", modeScript, script)
	err = errors.Join(err, pods.putLoneManifest("setup.yaml", v), pods.putLoneManifest("backup-reader.yaml", v), pods.putOverlay(v))
	m.conversion = pods.conversion
	return err
}

// putLoneManifest adds a manifest that is applied by itself, and so without the overlay. An edit stays, and gets a new image.
func (m *maker) putLoneManifest(name string, v podsView) error {
	generated, err := expand(name, v)
	if err != nil || m.editOf(name) == nil {
		m.out.put(name, modeOpen, generated)
		return err
	}

	text := m.keep.File(name)
	earlierImage := m.earlierPods().Image
	if earlierImage != m.s.Image {
		text = bytes.ReplaceAll(text, strconv.AppendQuote(nil, earlierImage), strconv.AppendQuote(nil, m.s.Image))
	}
	m.putEdit(name, modeOpen, generated, withReaderInMemory(text))

	words := strings.FieldsFunc(string(m.out.text(name)), func(r rune) bool { return strings.ContainsRune(" \t\r\n\"',{}", r) })
	for _, value := range []string{m.s.Namespace, m.s.Image} {
		isNeeded := bytes.Contains(generated, strconv.AppendQuote(nil, value))
		if isNeeded && !slices.Contains(words, value) {
			m.warn(name, "was edited, and lacks "+value+" from "+SpecFile+".", "Write that into it, or delete it and render the bundle.")
		}
	}
	return nil
}

// withReaderInMemory updates an edited backup-reader.yaml from before 0.11.0, whose server the image would refuse
// because it has no data volume. It leaves a manifest alone that sets variables.
func withReaderInMemory(text []byte) []byte {
	const args, env = "\n      args: [serve]", "\n      env: [{name: TICKETING_IN_MEMORY, value: \"true\"}]"
	if bytes.Contains(text, []byte("env:")) {
		return text
	}
	return bytes.Replace(text, []byte(args), []byte(env+args), 1)
}

// isKubernetesPart reports whether a file is one of the manifests that each render replaces.
func isKubernetesPart(name string) bool {
	isBesideSecrets := name == "nodes/"+kustomizationFile || name == "monitoring/"+kustomizationFile
	return isBesideSecrets || strings.HasPrefix(name, "kubernetes/")
}

func (m *maker) podsView() podsView {
	v := podsView{view: m.view()}
	credentials, certificates := reloadedSecret{Part: "credentials"}, reloadedSecret{Part: "certificates"}
	data := map[string][]byte{}
	for i := range v.Nodes {
		v.Nodes[i].Files = m.podFiles(i)
		for _, f := range v.Nodes[i].Files {
			data[f.Key] = m.out.File("nodes/" + f.Source)
		}
		for _, name := range []string{revision.File, "tokens", "admin-credentials", "ticketing.toml"} {
			credentials.Files = append(credentials.Files, m.podFile(i, name))
		}
		certificates.Files = append(certificates.Files, m.podFile(i, serverCert), m.podFile(i, serverKey))
	}

	v.SecretName = m.s.Name + "-" + kustomizeHash(data)
	v.Reloaded = []reloadedSecret{credentials}
	if m.s.ownCertificates() {
		v.Reloaded = append(v.Reloaded, certificates)
	}
	return v
}

// podFiles returns the files of node i in the immutable Secret. It also has those that are reloaded, because a
// Secret without them would get another name, which restarts every pod.
func (m *maker) podFiles(i int) (files []podFile) {
	for _, name := range slices.Concat(podFileNames, m.copiedFiles()) {
		f := m.podFile(i, name)
		mayComeLater := m.s.ownCertificates() && (name == serverCert || name == serverKey)
		if m.out.File("nodes/"+f.Source) != nil || mayComeLater {
			files = append(files, f)
		}
	}
	return files
}

func (m *maker) podFile(i int, name string) podFile {
	id := m.s.Nodes[i].ID
	f := podFile{Key: id + "_" + strings.ReplaceAll(name, "/", "_"), Source: id + "/" + name, Path: m.s.podName(i) + "/" + name}
	hasOwnSettings := name == "ticketing.toml" && m.out.File("nodes/"+podSettingsCopy(id)) != nil
	if hasOwnSettings {
		f.Source = podSettingsCopy(id)
	}
	return f
}

// kustomizeHash returns the suffix that kustomize gives the name of a Secret with this data. With it, the base can name
// a Secret that is applied separately. The module checks compares it with kustomize.
func kustomizeHash(data map[string][]byte) string {
	const lineLength, hashLength = 70, 10
	encoded := map[string]string{}
	for key, value := range data {
		text := base64.StdEncoding.AppendEncode(nil, value)
		if len(text) < lineLength {
			encoded[key] = string(text)
			continue
		}
		var lines strings.Builder
		for line := range slices.Chunk(text, lineLength) {
			lines.Write(line)
			lines.WriteByte('\n')
		}
		encoded[key] = lines.String()
	}

	secret, _ := json.Marshal(map[string]any{"kind": "Secret", "type": "Opaque", "name": "", "data": encoded}) // it has only strings
	hash := sha256.Sum256(secret)
	withoutWords := strings.NewReplacer("0", "g", "1", "h", "3", "k", "a", "m", "e", "t")
	return withoutWords.Replace(hex.EncodeToString(hash[:])[:hashLength])
}
