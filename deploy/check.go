package deploy

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/link"
)

// Limits of a Spec.
const (
	// maxNodes limits the size of a cluster, because each voter makes commits slower. Seven nodes
	// tolerate three failures.
	maxNodes = 7
	// maxClients is half of the server's limit for tokens, because a client has two during a
	// rotation.
	maxClients = config.MaxTokens / 2
	maxAdmins  = 64
	maxHosts   = 16 // of one node
	// maxSettings is several times the number of settings that exist.
	maxSettings = 256
	maxName     = 40 // of the cluster's name in bytes, with room for a node's ID in a DNS label
	maxPath     = 255
	maxLabel    = 63 // of a DNS label, in bytes
	maxQuoted   = 80 // of a value that a fault quotes, in bytes
)

// Fault is an error in a Spec.
type Fault struct {
	// Field is the location, such as "node[1].hosts[0]" or "line 7".
	Field string `json:"field"`
	Text  string `json:"text"`
}

// String returns the fault on one line.
func (f Fault) String() string {
	if f.Field == "" {
		return f.Text
	}
	return f.Field + ": " + f.Text
}

// Faults has all errors of a Spec.
type Faults []Fault

// Error returns one fault per line.
func (f Faults) Error() string {
	lines := make([]string, len(f))
	for i, one := range f {
		lines[i] = one.String()
	}
	return strings.Join(lines, "\n")
}

// Note is a warning about a valid Spec.
type Note = Fault

// Check validates a Spec. It returns all errors as Faults, and notes about valid but questionable
// values. If the Spec has too many of something, it reports only that.
//
// Conflicting addresses of appliances are only notes, because the Spec may describe a cluster that runs in spite of them.
func (s Spec) Check() (notes []Note, err error) { return s.checkAfter(&s) }

// CheckNew is Check for a cluster that doesn't exist yet, so conflicting addresses are errors.
func (s Spec) CheckNew() (notes []Note, err error) { return s.checkAfter(&Spec{}) }

// checkAfter is Check for a change. It tolerates only the conflicts that the earlier Spec had too.
func (s Spec) checkAfter(before *Spec) (notes []Note, err error) {
	if faults := s.checkCounts(); faults != nil {
		return nil, faults
	}
	c := checker{s: s.withDefaults(), tolerated: before.networkConflicts(), before: before}
	c.all()
	if c.faults != nil {
		return c.notes, c.faults
	}
	return c.notes, nil
}

type checker struct {
	s      Spec
	shared *sections // nil if the settings are too large
	faults Faults
	notes  []Note

	tolerated Faults // network conflicts that are only notes

	before *Spec // mistakes that it has too are only notes, if a release has accepted them
}

func (c *checker) fault(field, format string, args ...any) {
	for i, arg := range args {
		if text, ok := arg.(string); ok && len(text) > maxQuoted {
			args[i] = text[:maxQuoted] + "…"
		}
	}
	c.faults = append(c.faults, Fault{field, fmt.Sprintf(format, args...)})
}

func (c *checker) note(field, format string, args ...any) {
	c.notes = append(c.notes, Note{field, fmt.Sprintf(format, args...)})
}

func (c *checker) all() {
	c.head()
	c.clientTLS()
	c.consoleTLS()
	c.outbound()
	if c.settingsFit() {
		c.shared = c.s.loadSections()
		c.settings()
		c.namespaces()
		c.receivers()
		c.oidc()
		c.consoleChanges()
	}
	c.count()
	for i := range c.s.Nodes {
		c.node(i)
	}
	c.clashes()
	c.users()
	c.target()
	c.network()
	c.applianceServices()
	c.oldChoices()
}

// label matches names that are valid as a DNS label, service name and directory.
var label = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[a-z]([a-z0-9-]*[a-z0-9])?$`)
})

func (c *checker) head() {
	s := &c.s
	if !label().MatchString(s.Name) || len(s.Name) > maxName {
		c.fault("name", "invalid name %q: use 1 to %d lower-case letters, digits and hyphens, starting with a letter", s.Name, maxName)
	}
	if s.Namespace != s.Name && !label().MatchString(s.Namespace) || len(s.Namespace) > maxLabel {
		c.fault("namespace", "invalid namespace %q: use lower-case letters, digits and hyphens, starting with a letter", s.Namespace)
	}
	if plain(s.Image) != s.Image || len(s.Image) > maxPath {
		c.fault("image", "invalid image %q: use a name such as ticketing:1.0", s.Image)
	}
	if s.CertificateDays < 0 || s.CertificateDays > maxCertificateDays {
		c.fault("certificate_days", "invalid number of days %d: use 1 to %d", s.CertificateDays, maxCertificateDays)
	}
	if s.OTLPEndpoint != "" {
		u, err := url.Parse(s.OTLPEndpoint)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || plain(s.OTLPEndpoint) != s.OTLPEndpoint {
			c.fault("otlp_endpoint", "invalid URL %q: use the address of an OTLP collector, such as http://collector:4318", s.OTLPEndpoint)
		} else if u.User != nil {
			c.fault("otlp_endpoint", "the URL contains a password, but this file is not secret: "+
				"put the collector's Authorization header into the bundle's file otlp-headers")
		}
	}
}

// plain removes all characters that would need quotes in units, scripts or YAML.
func plain(text string) string {
	return strings.Map(func(r rune) rune {
		if r > ' ' && r <= '~' && !strings.ContainsRune("\"'`$\\<>|;&*(){}", r) {
			return r
		}
		return -1
	}, text)
}

func (c *checker) clientTLS() {
	t := c.s.ClientTLS
	switch t.Mode {
	case TLSGenerated, TLSOwn, TLSOff, tlsRequest:
	default:
		c.fault("client_tls.mode", "invalid mode %q: use %s, %s or %s", t.Mode, TLSGenerated, TLSOwn, TLSOff)
	}
	if t.CA != "" && !c.s.ownCertificates() {
		c.fault("client_tls.ca", "only the mode %s uses your own CA: remove it, or change client_tls.mode", TLSOwn)
	} else if t.CA != "" {
		c.caText(clientCAField, t.CA)
	}
	if t.Mode == TLSOff && t.ClientCertificates {
		c.fault("client_tls.client_certificates", "client certificates require TLS")
	}
	if t.Mode != TLSOff || c.s.Local() {
		return
	}
	if !t.AllowPlaintext {
		c.fault("client_tls.mode", "without TLS, anyone on the network can read, take and release locks: to accept this, set client_tls.allow_plaintext = true")
		return
	}
	c.note("client_tls.mode", "clients connect without TLS: anyone on the network can read, take and release locks")
}

// count checks the number of nodes.
func (c *checker) count() {
	switch n := len(c.s.Nodes); {
	case n == 0:
		c.fault("node", "no nodes: define 1, 3 or 5")
	case n == 1:
		c.note("node", "the service is down while this node is down: three nodes tolerate the loss of one")
	case n%2 == 0:
		c.note("node", "%d nodes tolerate no more failures than %d: add or remove one", n, n-1)
	}
}

// newSuffix marks the second token of a client during a rotation.
const newSuffix = config.NextTokenSuffix

// metricsUser is the console user that Prometheus scrapes with.
const metricsUser = "prometheus"

func (c *checker) users() {
	s := &c.s
	if len(s.Clients) == 0 {
		c.fault("client", "no clients: name at least one program that takes locks")
	}
	seen := map[string]bool{}
	for i, one := range s.Clients {
		field := fmt.Sprintf("client[%d].name", i)
		c.userName(field, one.Name, seen)
		if other, ok := strings.CutSuffix(one.Name, newSuffix); ok && slices.Contains(s.Clients, Client{other}) {
			c.fault(field, "names that end in %s are reserved for new tokens", newSuffix)
		}
	}
	seen = map[string]bool{}
	operators := 0
	for i, one := range s.Admins {
		field := fmt.Sprintf("admin[%d].name", i)
		c.userName(field, one.Name, seen)
		if one.Name == metricsUser && s.metrics() {
			c.fault(field, "reserved name %q: Prometheus uses it to scrape metrics", one.Name)
		}
		switch one.Role {
		case "admin":
			operators++
		case "viewer", "operator":
		default:
			c.fault(fmt.Sprintf("admin[%d].role", i), "invalid role %q: use viewer, operator or admin", one.Role)
		}
	}
	if operators == 0 {
		c.fault("admin", "no console user has the role admin: add one to manage the cluster")
	}
	c.manages()
}

// validStart reports whether a name has a safe first character. Commands treat a hyphen as a flag,
// and a dot hides a directory.
func validStart(name string) bool { return name != "" && !strings.ContainsRune("-._", rune(name[0])) }

func (c *checker) userName(field, name string, seen map[string]bool) {
	if (config.Member{ID: name, Raft: "a:1", Client: "a:1"}).Validate() != nil || !validStart(name) {
		c.fault(field, "invalid name %q: use 1 to %d letters, digits, dots, underscores and hyphens, starting with a letter or digit", name, link.MaxID)
	}
	if folded := strings.ToLower(name); seen[folded] {
		c.fault(field, "duplicate name %q: upper and lower case are the same", name)
	} else {
		seen[folded] = true
	}
}

func (c *checker) target() {
	t := c.s.Target
	if t != "" && !slices.Contains(Targets(), t) {
		c.fault("target", "invalid target %q: use one of %s", t, strings.Join(Targets(), ", "))
	}
	if !c.s.has(TargetCompose, TargetKubernetes) {
		return
	}
	for i := range c.s.Nodes {
		c.container(t, i)
	}
}
