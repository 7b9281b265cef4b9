package deploy

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/pelletier/go-toml/v2"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/deploy/bundle/collector"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// SpecFile is the name of the file that contains a Spec.
const SpecFile = "cluster.toml"

// MaxSpec is the maximum size of cluster.toml in bytes. It suffices for all nodes, clients and users.
const MaxSpec = 64 << 10

// Spec describes a cluster. It is the content of cluster.toml and contains no secrets.
//
// docs/reference/cluster-toml.md is generated from the comments above the fields of Spec and its tables. So write them
// for admins, and then run "go test ./deploy -run SpecReference -update".
type Spec struct {
	// Name is the cluster's name, which is part of service names. It may have lowercase letters, digits and hyphens.
	Name string `toml:"name" json:"name"`
	// Target is how the nodes run: `systemd`, `deb`, `appliance`, `compose` or `kubernetes`. Without it, each node
	// gets a directory for `ticketing serve --config`.
	Target string `toml:"target,omitempty" json:"target,omitempty"`
	// Image is the container image for `compose` and `kubernetes`. The default is the released image of the version
	// that renders the bundle.
	Image string `toml:"image,omitempty" json:"image,omitempty"`
	// Namespace is the Kubernetes namespace. The default is the cluster's name.
	Namespace string `toml:"namespace,omitempty" json:"namespace,omitempty"`
	// OTLPEndpoint is the collector that receives traces, such as `https://collector.example.com:4318`. Without it, no
	// traces are sent.
	OTLPEndpoint string `toml:"otlp_endpoint,omitempty" json:"otlp_endpoint,omitempty"`
	// Metrics adds a token and configuration files for Prometheus to the bundle. The default is `true`.
	Metrics *bool `toml:"metrics,omitempty" json:"metrics,omitempty"`
	// HTTP turns on the HTTP API for locks.
	HTTP bool `toml:"http,omitempty" json:"http,omitempty"`
	// ConsoleChanges lets admins change the clients, users and receivers in the console.
	ConsoleChanges bool `toml:"console_changes,omitempty" json:"console_changes,omitempty"`
	// CertificateDays is how many days new certificates are valid, up to 3650. The default is 1920.
	CertificateDays int `toml:"certificate_days,omitempty" json:"certificate_days,omitempty"`
	// Gateway is the router of the appliances that have a static address.
	Gateway string `toml:"gateway,omitempty" json:"gateway,omitempty"`
	// DNS is the list of the appliances' name servers. They replace those from DHCP.
	DNS []string `toml:"dns,omitempty" json:"dns,omitempty"`
	// SearchDomains are the domains that complete short host names on appliances, in addition to those from DHCP.
	SearchDomains []string `toml:"search_domains,omitempty" json:"search_domains,omitempty"`
	// TimeServers are the NTP servers of appliances. The default is those from DHCP, or else Debian's.
	TimeServers []string `toml:"time_servers,omitempty" json:"time_servers,omitempty"`
	// SyslogServer receives the logs of appliances: `tcp://HOST:PORT` or `udp://HOST:PORT`.
	SyslogServer string `toml:"syslog_server,omitempty" json:"syslog_server,omitempty"`

	// Targets replaces `target` in a converted bundle that has several targets.
	Targets []string `toml:"targets,omitempty" json:"targets,omitempty"`
	// KeyType is the type of new keys in a converted bundle: `p256` (the default) or `ed25519`.
	KeyType string `toml:"key_type,omitempty" json:"key_type,omitempty"`
	// NameConstraints limits a converted bundle's new service CA to the hosts of the nodes.
	NameConstraints bool `toml:"name_constraints,omitempty" json:"name_constraints,omitempty"`

	// ClientTLS decides how the connections of clients are encrypted.
	ClientTLS ClientTLS `toml:"client_tls" json:"client_tls"`
	// ConsoleTLS lets you use your company's certificate for the console.
	ConsoleTLS *ConsoleTLS `toml:"console_tls,omitempty" json:"console_tls,omitempty"`
	// Outbound says how the nodes reach receivers, the identity provider and the trace collector in a company's
	// network.
	Outbound *Outbound `toml:"outbound,omitempty" json:"outbound,omitempty"`
	// Settings contains server settings for all nodes. It accepts every setting that doesn't follow from the rest of
	// this file. Their sections get a prefix here, as in `[settings.admin]` and `[[settings.namespace]]`.
	Settings map[string]any `toml:"settings,omitempty" json:"settings,omitempty"`
	// Nodes describes one node. A cluster usually has 1, 3 or 5, and at most 7.
	Nodes []Node `toml:"node" json:"node"`
	// Clients gives a token to a program that uses locks. You need at least one.
	Clients []Client `toml:"client" json:"client"`
	// Admins gives a token to a user of the console. At least one user needs the role `admin`, which also gets an
	// operator certificate.
	Admins []Admin `toml:"admin" json:"admin"`

	oldNames []config.Rename // that the parsed file used
}

// Values of Spec.Target.
const (
	TargetSystemd    = "systemd"
	TargetDeb        = "deb"
	TargetAppliance  = "appliance"
	TargetCompose    = "compose"
	TargetKubernetes = "kubernetes"
)

// Targets returns all targets.
func Targets() []string {
	return []string{TargetSystemd, TargetDeb, TargetAppliance, TargetCompose, TargetKubernetes}
}

// Values of ClientTLS.Mode.
const (
	TLSGenerated = "generated" // with certificates of a generated CA
	TLSOwn       = "provided"  // with certificates that the operator provides
	TLSOff       = "off"       // also for the console if the cluster is local
)

// ClientTLS configures the encryption of client connections.
type ClientTLS struct {
	// Mode is `generated` (the default) for certificates from the bundle's own CA, `provided` for your own, or `off`.
	Mode string `toml:"mode,omitempty" json:"mode,omitempty"`
	// AllowPlaintext permits the mode `off` although clients run on other machines.
	AllowPlaintext bool `toml:"allow_plaintext,omitempty" json:"allow_plaintext,omitempty"`
	// ClientCertificates requires a certificate from each client, in addition to its token.
	ClientCertificates bool `toml:"client_certificates,omitempty" json:"client_certificates,omitempty"`
	// CA is the certificate of your CA for the mode `provided`, as PEM text and not as a file name. Without it,
	// clients trust the CAs of their system.
	CA string `toml:"ca,omitempty,multiline" json:"ca,omitempty"`
}

// Node is a node of the cluster.
type Node struct {
	// ID is the node's name in the cluster.
	ID string `toml:"id" json:"id"`
	// Hosts are the node's names and its IPv4 or IPv6 addresses. Clients and other nodes connect to the first, and the
	// certificates contain all of them.
	Hosts []string `toml:"hosts" json:"hosts"`
	// SANs are additional names in the certificates, such as that of a load balancer.
	SANs []string `toml:"sans,omitempty" json:"sans,omitempty"`
	// Listen is the IP address to listen on. The default is all addresses of the machine, or loopback if the first
	// host is a loopback address. With Compose, `127.0.0.1` publishes the ports only there.
	Listen string `toml:"listen,omitempty" json:"listen,omitempty"`
	// ClientPort is the port for clients. The default is 5225.
	ClientPort int `toml:"client_port,omitempty" json:"client_port,omitempty"`
	// RaftPort is the port for the other nodes. The default is 5226.
	RaftPort int `toml:"raft_port,omitempty" json:"raft_port,omitempty"`
	// AdminPort is the port of the console and the metrics. The default is 5280.
	AdminPort int `toml:"admin_port,omitempty" json:"admin_port,omitempty"`
	// HTTPPort is the port of the HTTP API, if that is on. The default is `client_port` plus 2.
	HTTPPort int `toml:"http_port,omitempty" json:"http_port,omitempty"`
	// DataDir is the data directory. The default is `/var/lib/ticketing`. A relative path starts at the node's
	// directory.
	DataDir string `toml:"data_dir,omitempty" json:"data_dir,omitempty"`
	// Address is the static address of an appliance with its prefix length, such as `10.0.0.5/24`. Without it, the
	// appliance uses DHCP.
	Address string `toml:"address,omitempty" json:"address,omitempty"`
	// Gateway overrides the cluster's `gateway`. It needs `address`.
	Gateway string `toml:"gateway,omitempty" json:"gateway,omitempty"`
	// DNS overrides the cluster's `dns`. It needs `address`.
	DNS []string `toml:"dns,omitempty" json:"dns,omitempty"`
	// Settings contains server settings for the node above it. They override those in `[settings]`.
	Settings map[string]any `toml:"settings,omitempty" json:"settings,omitempty"`
}

// Client is a program that uses locks. Several programs can share a client and its token.
type Client struct {
	// Name is the client's name, which the console shows beside its locks.
	Name string `toml:"name" json:"name"`
}

// Admin is a user of the console. Users with the role admin also get an operator certificate.
type Admin struct {
	// Name is the user's name.
	Name string `toml:"name" json:"name"`
	// Role is `viewer`, `operator` or `admin`.
	Role string `toml:"role" json:"role"`
	// Manages is the list of namespaces, by their prefixes, whose locks and jobs the user may act on.
	Manages *[]string `toml:"manages,omitempty" json:"manages,omitempty"` // a pointer, so that Admin stays comparable
}

const defaultDataDir = "/var/lib/ticketing"

// ReleasedImage is the name of the released container image. Its tag is the version.
const ReleasedImage = "ghcr.io/ticketing-io/ticketing"

// ParseSpec parses a cluster.toml and fills in the defaults. It reports invalid syntax and unknown
// keys as Faults. Check validates the values.
func ParseSpec(data []byte) (Spec, error) {
	var s anySpec
	if len(data) > MaxSpec {
		return Spec{}, tooLarge("the file is", data, "is it a "+SpecFile+"?")
	}
	data, err := input.Decode(data)
	if err != nil {
		return Spec{}, Faults{{"", err.Error()}}
	}
	data, initial := cutInitialSettings(data)
	var top map[string]any
	if safedecode.Settings.TOML(data, &top) == nil {
		if _, ok := top[namespaceSetting].([]any); ok {
			return Spec{}, Faults{{namespaceSetting, "in this file, namespace is that of Kubernetes: write [[settings.namespace]] instead of [[namespace]]"}}
		}
	}
	unknown, err := safedecode.Settings.StrictTOML(data, &s)
	if len(unknown) > 0 {
		var faults Faults
		for _, key := range unknown {
			faults = append(faults, Fault{line(key.Line), "unknown key " + strconv.Quote(key.Name) + settingHint(key.Name)})
		}
		// Report the other errors too.
		_, err := s.current().Check()
		rest, _ := errors.AsType[Faults](err)
		return Spec{}, append(faults, rest...)
	}
	if limit, ok := errors.AsType[*safedecode.Error](err); ok {
		return Spec{}, Faults{{line(limit.Line), limit.Text}}
	}
	if decode, ok := errors.AsType[*toml.DecodeError](err); ok {
		row, _ := decode.Position()
		return Spec{}, Faults{{line(row), decodeText(decode) + input.TOMLHint(data, row)}}
	}
	if err != nil {
		return Spec{}, Faults{{"", err.Error()}}
	}
	return s.current().withDefaults().withInitial(initial), nil
}

// tooLarge returns the fault for a text past MaxSpec. subject starts its sentence, and advice ends it unless most of
// the text is certificates.
func tooLarge(subject string, text []byte, advice string) Faults {
	certificates := onlyCertificates(input.CleanPEM(text))
	if len(certificates) > len(text)/2 {
		n := bytes.Count(certificates, []byte("-----BEGIN "))
		advice = fmt.Sprintf("it has %d certificates, but needs only your company's, and none of the system's public CAs", n)
	}
	return Faults{{"", fmt.Sprintf("%s larger than %d bytes: %s", subject, MaxSpec, advice)}}
}

// wrongType matches the TOML library's error for a value of the wrong type, and the Go type that it needs.
var wrongType = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^cannot decode TOML .* of type \*?(\S+)`)
})

// decodeText returns the text of an error in cluster.toml, without the names of Go types.
func decodeText(err *toml.DecodeError) string {
	text := strings.TrimPrefix(err.Error(), "toml: ")
	if strings.Contains(text, "escape") || strings.Contains(text, "non-hex") {
		return text + `; put a text with a backslash in single quotes, as in 'DOMAIN\user'`
	}
	match := wrongType().FindStringSubmatch(text)
	if match == nil {
		return text
	}
	switch needed := match[1]; {
	case needed == "[]string":
		return `the value must be a list: put it in brackets, with each entry in quotes of its own, as in ["a"] or ["a", "b"]`
	case needed == "string":
		return "the value must be one text in quotes"
	case needed == "bool":
		return "the value must be true or false, without quotes"
	case strings.HasPrefix(needed, "int"):
		return "the value must be a whole number, without quotes"
	}
	return "this key is the name of a section: see the manual's page \"The cluster.toml file\""
}

func line(row int) string { return "line " + strconv.Itoa(row) }

// ParseSpecJSON parses a Spec from the console's JSON and fills in the defaults. Its error is
// Faults.
func ParseSpecJSON(data []byte) (Spec, error) {
	var s anySpec
	if err := safedecode.Settings.StrictJSON(data, &s); err != nil {
		return Spec{}, Faults{{"", "invalid JSON: " + strings.TrimPrefix(err.Error(), "json: ")}}
	}
	return s.current().withDefaults(), nil
}

// Format returns the Spec as cluster.toml.
func (s Spec) Format() ([]byte, error) { return s.format("") }

// format returns the Spec as cluster.toml, with further comments at its top.
func (s Spec) format(comments string) ([]byte, error) {
	var b bytes.Buffer
	fmt.Fprintf(&b, "# The Ticketing cluster %s. This file has no secrets.\n", s.Name)
	fmt.Fprintf(&b, "# After a change, run this in its directory: ticketing generate render %s\n%s\n", SpecFile, comments)
	initial := s.initialSettingsText()
	if initial != "" {
		s.Settings = nil
	}
	e := toml.NewEncoder(&b)
	e.SetArraysMultiline(false)
	if err := e.Encode(s.withoutDefaults()); err != nil {
		return nil, fmt.Errorf("write %s: %w", SpecFile, err)
	}
	b.WriteString(initial)
	return b.Bytes(), nil
}

// withDefaults returns the Spec with its defaults filled in.
func (s Spec) withDefaults() Spec {
	s.chooseTarget()
	s.Settings = withIntegers(s.Settings).(map[string]any)
	fill(&s.Namespace, s.Name)
	fill(&s.ClientTLS.Mode, TLSGenerated)
	s.OTLPEndpoint = collector.BaseURL(s.OTLPEndpoint)
	if s.Outbound.isEmpty() {
		s.Outbound = nil
	}
	s.Outbound = s.Outbound.withEncodedUser()
	s.Nodes = append([]Node(nil), s.Nodes...)
	for i := range s.Nodes {
		n := &s.Nodes[i]
		n.Settings = withIntegers(n.Settings).(map[string]any)
		fill(&n.DataDir, defaultDataDir)
		fill(&n.ClientPort, wire.DefaultPort)
		fill(&n.RaftPort, config.DefaultClusterPort)
		fill(&n.AdminPort, config.DefaultAdminPort)
		n.Hosts, n.SANs, n.Listen = unbracketed(n.Hosts), unbracketed(n.SANs), unbracket(n.Listen)
	}
	return s
}

// unbracketed removes the brackets that URLs have around IPv6 addresses.
func unbracketed(hosts []string) (list []string) {
	for _, host := range hosts {
		list = append(list, unbracket(host))
	}
	return list
}

func unbracket(host string) string {
	if ip, ok := strings.CutPrefix(host, "["); ok && strings.Contains(host, ":") {
		return strings.TrimSuffix(ip, "]")
	}
	return host
}

// withoutDefaults removes the values that ParseSpec fills in, so that a file contains only the
// operator's decisions.
func (s Spec) withoutDefaults() Spec {
	empty(&s.Namespace, s.Name)
	if s.Targets != nil {
		s.Target = ""
	}
	if s.metrics() {
		s.Metrics = nil
	}
	s.Nodes = append([]Node(nil), s.Nodes...)
	for i := range s.Nodes {
		n := &s.Nodes[i]
		empty(&n.DataDir, defaultDataDir)
		empty(&n.ClientPort, wire.DefaultPort)
		empty(&n.RaftPort, config.DefaultClusterPort)
		empty(&n.AdminPort, config.DefaultAdminPort)
	}
	return s
}

func fill[T comparable](field *T, value T) {
	if *field == *new(T) {
		*field = value
	}
}

func empty[T comparable](field *T, value T) {
	if *field == value {
		*field = *new(T)
	}
}

// metrics reports whether Prometheus scrapes the cluster.
func (s *Spec) metrics() bool { return s.Metrics == nil || *s.Metrics }

// has reports whether the Spec has one of the targets.
func (s *Spec) has(targets ...string) bool { return slices.Contains(targets, s.Target) }

// inPods reports whether any of the targets is Kubernetes.
func (s *Spec) inPods() bool {
	return s.has(TargetKubernetes) || slices.Contains(s.Targets, TargetKubernetes)
}

// services reports whether the nodes run as systemd services of their machines.
func (s *Spec) services() bool { return s.has(TargetSystemd, TargetDeb, TargetAppliance) }

// index returns the position of the node with an ID, or -1.
func (s *Spec) index(id string) int {
	return slices.IndexFunc(s.Nodes, func(n Node) bool { return n.ID == id })
}

// host returns the name or address at which others reach the node.
func (n *Node) host() string {
	if len(n.Hosts) == 0 {
		return ""
	}
	return n.Hosts[0]
}

func (n *Node) raftAddr() string { return joinPort(n.host(), n.RaftPort) }

// Console returns the URL of the first node's console.
func (s Spec) Console() string {
	if len(s.Nodes) == 0 {
		return ""
	}
	return s.scheme() + "://" + joinPort(s.publicHost(&s.Nodes[0]), s.Nodes[0].AdminPort)
}

// scheme returns the URL scheme of the consoles.
func (s *Spec) scheme() string {
	if s.ClientTLS.Mode == TLSOff && s.Local() && !s.inPods() {
		return "http"
	}
	return "https"
}

// listenOn returns the address on which the node listens for a port.
func (n *Node) listenOn(port int) string {
	host := n.Listen
	if host == "" && loopback.Is(n.host()) {
		host = n.host()
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

// names returns the names and addresses for the certificates of node i. Hosts may end in a dot,
// but names in certificates don't.
func (s *Spec) names(i int) (list []string) {
	n := &s.Nodes[i]
	for _, name := range slices.Concat(n.Hosts, n.SANs) {
		list = append(list, strings.TrimSuffix(name, "."))
	}
	if s.inPods() {
		list = append(list, s.serviceHost(n), s.serviceName(n), s.podHost(i), s.scrapedAs())
		if s.HTTP {
			list = append(list, s.httpHost(), s.Name+"-http")
		}
	}
	return list
}

// Local reports whether all nodes have loopback addresses.
func (s *Spec) Local() bool {
	for i := range s.Nodes {
		if !loopback.Is(s.Nodes[i].host()) {
			return false
		}
	}
	return true
}
