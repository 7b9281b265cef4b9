package deploy

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// VerifyOptions configures Verify.
type VerifyOptions struct {
	// Now is the time at which certificates must be valid. The default is the current time.
	Now time.Time
	// Credentials validates a file of admin credentials like the server does. It may be nil.
	Credentials func(data []byte) error
}

// Report is the result of Verify.
type Report struct {
	// Checked lists the checks that were done.
	Checked []string
	// Faults are errors that make the cluster fail or insecure. Their field is the file.
	Faults Faults
	// Notes are remarks for the operator.
	Notes []Note
	// Warnings are those that a render of the bundle would have. See Bundle.Warnings.
	Warnings []Note
	// Advice has the steps that cure the faults, in order.
	Advice []string
}

// verifier checks one bundle.
type verifier struct {
	VerifyOptions
	Report
	dir     string
	b       *Bundle
	spec    Spec
	listed  manifest
	configs map[string]config.Config // by node
}

// Verify checks the bundle in a directory, which may have been edited manually. It checks the
// servers' configuration, certificates, tokens and permissions, and runs TLS handshakes that must
// succeed or fail. It returns an error only if the directory can't be read.
func Verify(dir string, o VerifyOptions) (Report, error) {
	b, err := Load(dir)
	if err != nil {
		return Report{}, err
	}
	if len(b.Files) == 0 {
		return Report{}, fmt.Errorf("%s %w: it is empty", dir, ErrNotABundle)
	}
	if o.Now.IsZero() {
		o.Now = time.Now()
	}
	v := &verifier{VerifyOptions: o, dir: dir, b: b, configs: map[string]config.Config{}}
	v.manifest()
	if v.readSpec() {
		v.modes()
		v.nodes()
		v.secrets()
		v.certificates()
		v.handshakes()
		v.edits()
	}
	v.advise()
	return v.Report, nil
}

func (v *verifier) fault(file, format string, args ...any) {
	v.Faults = append(v.Faults, Fault{file, fmt.Sprintf(format, args...)})
}

func (v *verifier) note(file, format string, args ...any) {
	v.Notes = append(v.Notes, Note{file, fmt.Sprintf(format, args...)})
}

func (v *verifier) checked(format string, args ...any) {
	v.Checked = append(v.Checked, fmt.Sprintf(format, args...))
}

// manifest notes files that were edited, added or removed. Operators may do that.
func (v *verifier) manifest() {
	m, err := parseManifest(v.b.File(manifestFile))
	if err != nil {
		v.fault(manifestFile, "%v", err)
		return
	}
	v.listed = m
	known := map[string]bool{manifestFile: true, ignoreFile: true}
	for _, item := range m.Files {
		known[item.Path] = true
		i, ok := v.b.find(item.Path)
		switch {
		case !ok:
			v.note(item.Path, "was removed")
		case itemOf(&v.b.Files[i]).SHA256 != item.SHA256:
			v.note(item.Path, "was changed")
		}
	}
	for i := range v.b.Files {
		if name := v.b.Files[i].Path; !known[name] {
			v.note(name, "was added")
		}
	}
	v.checked("%d files against %s", len(m.Files), manifestFile)
}

func (v *verifier) readSpec() bool {
	s, err := v.b.Spec()
	var notes []Note
	if err == nil {
		notes, err = s.checkAfter(&v.listed.Cluster)
	}
	if faults := v.listed.checkNodes(&s, ""); err == nil && faults != nil {
		err = faults
	}
	if faults, ok := errors.AsType[Faults](err); ok {
		for _, f := range faults {
			v.fault(SpecFile, "%s", f.String())
		}
	} else if err != nil {
		v.fault(SpecFile, "%v", err)
	}
	for _, n := range notes {
		v.note(SpecFile, "%s", n.String())
	}
	v.spec = s
	v.checked("%s", SpecFile)
	return err == nil
}

// edits finds the edits that keep a change from the nodes. It renders the bundle in memory, so that Render and
// Verify agree. If cluster.toml has a change that needs more, such as a CA's key, the last rendered Spec counts.
func (v *verifier) edits() {
	current := v.spec
	fill(&current.Image, v.listed.Cluster.Image)

	for _, s := range []Spec{current, v.listed.Cluster} {
		b, err := Render(s, Options{Keep: v.b, Now: v.Now})
		if err == nil {
			v.Warnings = b.Warnings
			return
		}
	}
}

// modes checks that only the owner can read secret files.
func (v *verifier) modes() {
	if !hasFileModes {
		v.note(v.dir, "permissions aren't checked on Windows: keep the bundle in a folder that only you can read")
		return
	}
	n := 0
	for i := range v.b.Files {
		f := &v.b.Files[i]
		if secretName(f.Path) || bytes.Contains(f.Data, []byte("PRIVATE KEY-----")) {
			n++
			if f.Mode&0o077 != 0 {
				v.fault(f.Path, "readable by other users (mode %04o): run chmod 600 on it", f.Mode)
			}
		}
	}
	v.checked("permissions of %d secret files", n)
}

// secretName reports whether files with this name are secret.
func secretName(name string) bool {
	base := originalBase(name)
	if strings.HasSuffix(base, "-key.pem") || isAddedSecret(base) || base == description.File {
		return true
	}
	return slices.Contains([]string{"token", "tokens", "admin-token", "metrics-token", "admin-credentials", cloudInitFile, clientfile.Name, "secret.yaml", "metrics-secret.yaml"}, base)
}

// nodes loads each node's configuration like the server does.
func (v *verifier) nodes() {
	var members []config.Member
	for i := range v.spec.Nodes {
		n := &v.spec.Nodes[i]
		file := nodeDir(n.ID) + "/ticketing.toml"
		c, warnings, err := config.Load(config.Sources{File: filepath.Join(v.dir, filepath.FromSlash(file)), Elsewhere: true})
		v.reportConfig(file, warnings, err)
		v.addedFiles(n.ID, c.Webhook.URLFile)
		if err != nil {
			continue
		}
		v.configs[n.ID] = c
		if c.Cluster.NodeID != n.ID {
			v.fault(file, "wrong cluster.node_id %q: this is the directory of node %q", c.Cluster.NodeID, n.ID)
		}
		if members == nil {
			members = c.Cluster.Members
		}
		if !slices.Equal(members, c.Cluster.Members) {
			v.fault(file, "cluster.members differs from node %s: the nodes would form different clusters", v.spec.Nodes[0].ID)
		}
	}
	v.checked("configuration of %d nodes", len(v.spec.Nodes))
}

// handedOver has the private keys that may exist only on the node, by setting.
var handedOver = map[string]string{"tls.key": serverKey, "admin.key": adminKey, "cluster.key": nodeKey}

// reportConfig reports the errors and warnings of a configuration. A missing certificate of the
// operator's own CA is only a note.
func (v *verifier) reportConfig(file string, warnings config.Warnings, err error) {
	cut := strings.NewReplacer(v.dir+string(filepath.Separator), "")
	for _, w := range warnings {
		v.note(file, "%s", cut.Replace(config.Note{Key: w.Key, Text: w.Text}.String()))
	}
	faults, ok := errors.AsType[config.Faults](err)
	if !ok && err != nil {
		v.fault(file, "%v", err)
	}
	for _, f := range faults {
		text := cut.Replace(config.Note{Key: f.Key, Text: f.Text}.String())
		if v.spec.ownCertificates() && v.b.text(path.Dir(file)+"/"+serverCert) == nil && slices.Contains([]string{"tls.cert", "tls.key", "admin.cert", "admin.key"}, f.Key) {
			v.note(file, "waiting for the certificate from your CA: %s", text)
			continue
		}
		if key := handedOver[f.Key]; key != "" && v.b.text(path.Dir(file)+"/"+key) == nil {
			continue // the check of the certificates reports the missing key
		}
		v.fault(file, "%s", text)
	}
}

// secrets checks that the nodes know the tokens of all clients and users.
func (v *verifier) secrets() {
	var tokens, credentials []byte
	first := ""
	for i := range v.spec.Nodes {
		id := v.spec.Nodes[i].ID
		t, c := v.b.text(nodeDir(id)+"/tokens"), v.b.text(nodeDir(id)+"/admin-credentials")
		if first == "" {
			first, tokens, credentials = id, t, c
		}
		if !bytes.Equal(t, tokens) {
			v.fault(nodeDir(id)+"/tokens", "differs from node %s: some nodes would reject a client", first)
		}
		if !bytes.Equal(c, credentials) {
			v.fault(nodeDir(id)+"/admin-credentials", "differs from node %s: some nodes would reject a user", first)
		}
		if v.Credentials != nil {
			if err := v.Credentials(c); err != nil {
				v.fault(nodeDir(id)+"/admin-credentials", "%v", err)
			}
		}
	}
	known := map[string]bool{}
	for text := range strings.Lines(string(tokens)) {
		if fields := strings.Fields(text); len(fields) > 0 {
			known[fields[len(fields)-1]] = true
		}
	}
	n := 0
	for _, name := range v.b.below("clients") {
		file := clientDir(name) + "/token"
		if token := v.b.text(file); token != nil {
			n++
			if !known[input.Trim(string(token))] {
				v.fault(file, "unknown token: the nodes have another one")
			}
		}
	}
	var file credentialFile
	if err := safedecode.Settings.TOML(credentials, &file); err != nil {
		v.fault(nodeDir(first)+"/admin-credentials", "%v", err)
	}
	hashes := map[string]bool{}
	for _, c := range file.Credentials {
		hashes[c.Hash] = true
	}
	names := []string{metricsToken}
	for _, name := range v.b.below("admins") {
		names = append(names, adminDir(name)+"/admin-token")
	}
	for _, name := range names {
		if token := v.b.text(name); token != nil {
			n++
			if !hashes[hashOf(input.Trim(string(token)))] {
				v.fault(name, "unknown token: the nodes have another one")
			}
		}
	}
	v.checked("%d tokens", n)
}
