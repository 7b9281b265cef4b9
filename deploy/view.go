package deploy

import (
	"bytes"
	"cmp"
	"embed"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"text/template"
	"time"

	"github.com/ticketing-io/ticketing/dashboards"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

//go:embed templates
var templateFiles embed.FS

// templates don't quote the values of a Spec. Check rejects every value that would need it.
var templates = sync.OnceValue(func() *template.Template {
	funcs := template.FuncMap{"join": strings.Join, "sh": shellQuoted, "base64": base64.StdEncoding.EncodeToString, "indent": indent}
	return template.Must(template.New("").Funcs(funcs).ParseFS(templateFiles, "templates/*"))
})

// shellQuoted quotes an IPv6 address, because shells treat its brackets as a pattern. No other
// value needs it.
func shellQuoted(word string) string {
	if strings.ContainsAny(word, "[]") {
		return "'" + word + "'"
	}
	return word
}

// indent moves lines of YAML one level to the right.
func indent(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString("  " + line)
	}
	return b.String()
}

func expand(name string, data any) ([]byte, error) {
	var b bytes.Buffer
	if err := templates().ExecuteTemplate(&b, name+".tmpl", data); err != nil {
		return nil, fmt.Errorf("render %s: %w", name, err)
	}
	return b.Bytes(), nil
}

// view is the data for the templates of a cluster.
type view struct {
	Spec
	Nodes        []nodeView
	First, Last  nodeView
	Notes        []Note
	Scheme       string   // of the consoles' URLs
	HTTPURLs     []string // of the HTTP API, if that is on
	RedirectURLs []string // to register at the identity provider, if there is one
	Applies      bool     // the nodes accept "ticketing apply"
	PodJob       string   // Prometheus' job in Kubernetes
	Operator     string   // the first user with the role admin
	ExampleKey   string   // for the first client
	Ends         string   // date at which the first certificate expires
	Service      bool     // the nodes run as systemd services
	Own          bool     // the operator's CA signs the servers' certificates
	CA           bool     // clients and users need the file ca.pem
	Scraped      bool     // Prometheus scrapes the nodes
	AppliesSetup bool     // kustomization.yaml lists setup.yaml
	Compose      string   // how each command of Docker Compose starts
	OnLoopback   bool     // see Spec.onLoopback

	PodLimits, ComposeLimits string // of a node's container

	ClientPorts, RaftPorts, AdminPorts string
}

// nodeView is the data of one node for the templates.
type nodeView struct {
	Node
	Host, ScpHost       string // ScpHost has brackets around an IPv6 address
	Raft, Client, Admin string // addresses
	Aliases, Ports      []string
	Pod, Service        string    // names in Kubernetes
	Files               []podFile // only in a podsView
}

// view returns the data for the templates. It must be called after all other files have been
// added.
func (m *maker) view() *view {
	s := &m.s
	v := &view{
		Spec: *s, Notes: m.out.Notes, Scheme: s.scheme(), PodJob: s.podJob(), Ends: m.firstEnd().Format(time.DateOnly),
		Service: s.has(TargetSystemd, TargetDeb), Own: s.ownCertificates(), CA: m.serverCA() != nil, Scraped: s.metrics(),
		AppliesSetup: m.appliesSetup(), HTTPURLs: s.httpURLs(), Applies: s.takesApply(), RedirectURLs: s.redirectURLs(),
	}
	v.Compose, v.OnLoopback = composeCommand(s.Name), s.onLoopback()
	v.PodLimits = m.containerLimits(baseManifests, usualPodLimits, raisedPodLimits)
	v.ComposeLimits = m.containerLimits(composeFile, "", raisedComposeLimits)
	namespaces := s.keyNamespaces()
	v.ExampleKey = exampleKey(namespaces, s.Clients[0].Name)
	var client, raft, admin []int
	for i := range s.Nodes {
		n := nodeView{Node: s.Nodes[i], Host: s.Nodes[i].host(), ScpHost: s.Nodes[i].host(), Pod: s.podName(i), Service: s.serviceName(&s.Nodes[i])}
		n.Raft, n.Client, n.Admin = s.addresses(i)
		if strings.Contains(n.Host, ":") {
			n.ScpHost = "[" + n.Host + "]"
		}
		if !path.IsAbs(n.DataDir) {
			n.DataDir = path.Join(s.Name, nodeDir(n.ID), n.DataDir)
		}
		n.Aliases, n.Ports = n.aliases(), s.publishedPorts(&s.Nodes[i])
		client, raft, admin = append(client, n.ClientPort), append(raft, n.RaftPort), append(admin, n.AdminPort)
		if n.HTTPPort = s.httpPort(&n.Node); s.HTTP {
			client = append(client, n.HTTPPort)
		}
		v.Nodes = append(v.Nodes, n)
	}
	v.First, v.Last = v.Nodes[0], v.Nodes[len(v.Nodes)-1]
	v.ClientPorts, v.RaftPorts, v.AdminPorts = ports(client), ports(raft), ports(admin)
	for _, a := range s.Admins {
		if a.Role == "admin" {
			v.Operator = cmp.Or(v.Operator, a.Name)
		}
	}
	return v
}

func ports(list []int) string {
	slices.Sort(list)
	var text []string
	for _, port := range slices.Compact(list) {
		text = append(text, strconv.Itoa(port))
	}
	return strings.Join(text, ", ")
}

// firstEnd returns when the first certificate or series ends, except for CAs.
func (m *maker) firstEnd() (first time.Time) {
	for i := range m.out.Files {
		f := &m.out.Files[i]
		if !strings.HasSuffix(f.Path, ".pem") || f.Secret() {
			continue
		}
		series, err := certs.Parse(f.Data)
		if err != nil || series.Leaves[0].IsCA {
			continue
		}
		if first.IsZero() || series.End().Before(first) {
			first = series.End()
		}
	}
	return first
}

// documents adds the files of the cluster as a whole, which are created from templates.
func (m *maker) documents() error {
	err := errors.Join(m.monitoring(), m.composeFile(), m.kubernetesFiles())
	if err != nil {
		return err
	}
	text, err := expand("guide.md", m.view()) // last, because it contains notes about the others
	m.putText(guideFile, modeOpen, text)
	return err
}

// monitoring adds the files for Prometheus and Grafana.
func (m *maker) monitoring() error {
	if !m.s.metrics() {
		return nil
	}
	if ca := m.consoleCA(); ca != nil {
		m.out.put("monitoring/ca.pem", modeOpen, ca)
	}
	if err := m.dashboards(); err != nil {
		return err
	}
	return m.prometheusFiles()
}

// manualLink matches a link of the runbook to the manual, which a bundle lacks. Its groups are the text, the page and the anchor.
var manualLink = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\[([^\]]+)\]\(\.\./docs/\w+/([\w-]+)\.md(#[\w-]+)?\)`)
})

// browsedConsole returns the URL at which people open the first node's console. For a pod, they forward its port.
func (s *Spec) browsedConsole() string {
	if s.has(TargetKubernetes) {
		return "https://" + joinPort("localhost", s.Nodes[0].AdminPort)
	}
	return s.Console()
}

// dashboards adds the alerting rules, dashboards and runbook.
func (m *maker) dashboards() error {
	err := fs.WalkDir(dashboards.Files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		to := name
		switch {
		case name == "prometheus/ticketing.rules.yml":
			to = path.Base(name)
		case name != "RUNBOOK.md" && !strings.HasPrefix(name, "grafana/") && !strings.HasPrefix(name, "provisioning/grafana/"):
			return nil
		}
		data, err := fs.ReadFile(dashboards.Files, name)
		switch to {
		case "RUNBOOK.md":
			data = manualLink().ReplaceAll(data, []byte("$1 (`/manual/$2$3` in the console)"))
		case "ticketing.rules.yml":
			data = bytes.ReplaceAll(data, []byte("runbook_url: http://127.0.0.1:5280/"), []byte("runbook_url: "+m.s.browsedConsole()+"/"))
		}
		m.putText("monitoring/"+to, modeOpen, data)
		return err
	})
	if err != nil {
		return fmt.Errorf("copy the dashboards: %w", err)
	}
	return nil
}

// Command returns the line that runs an operator's command in the bundle's parent directory.
func (v view) Command(command string) string { return v.operatorCommand(v.Name, command) }
