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
type Spec struct {
	// Name is the cluster's name: lower-case letters, digits and hyphens. It is part of service names.
	Name string `toml:"name" json:"name"`
	// Target is how the nodes run, TargetSystemd to TargetKubernetes. By default, each node gets a
	// directory for "ticketing serve --config".
	Target string `toml:"target,omitempty" json:"target,omitempty"`
	// Image is the container image for compose and kubernetes. The default is the released
	// image of the version that renders the bundle.
	Image string `toml:"image,omitempty" json:"image,omitempty"`
	// Namespace is the Kubernetes namespace. The default is the cluster's name.
	Namespace string `toml:"namespace,omitempty" json:"namespace,omitempty"`
	// OTLPEndpoint is the collector that receives traces, such as http://collector:4318. Without
	// it, no traces are sent.
	OTLPEndpoint string `toml:"otlp_endpoint,omitempty" json:"otlp_endpoint,omitempty"`
	// Metrics adds the credential and configuration for Prometheus. The default is true.
	Metrics *bool `toml:"metrics,omitempty" json:"metrics,omitempty"`
	// HTTP turns on the HTTP API for locks.
	HTTP bool `toml:"http,omitempty" json:"http,omitempty"`
	// ConsoleChanges lets admins change the clients, users and receivers in the console.
	ConsoleChanges bool `toml:"console_changes,omitempty" json:"console_changes,omitempty"`
	// CertificateDays is how long new certificates are valid. The default is five years and three months.
	CertificateDays int `toml:"certificate_days,omitempty" json:"certificate_days,omitempty"`
	// Gateway is the router of the appliances that have a static address.
	Gateway string `toml:"gateway,omitempty" json:"gateway,omitempty"`
	// DNS has the addresses of the appliances' name servers. They replace those from DHCP.
	DNS []string `toml:"dns,omitempty" json:"dns,omitempty"`
	// SearchDomains complete short host names on appliances, in addition to those from DHCP.
	SearchDomains []string `toml:"search_domains,omitempty" json:"search_domains,omitempty"`
	// TimeServers are the NTP servers of appliances. The default is those from DHCP, or else Debian's.
	TimeServers []string `toml:"time_servers,omitempty" json:"time_servers,omitempty"`
	// SyslogServer receives the logs of appliances: tcp://HOST:PORT or udp://HOST:PORT.
	SyslogServer string `toml:"syslog_server,omitempty" json:"syslog_server,omitempty"`

	// Targets, KeyType and NameConstraints are for clusters that commit 98929e1 created. Targets
	// replaces Target in a bundle with several. KeyType is p256 (the default) or ed25519.
	// NameConstraints limits a new service CA to the hosts of the nodes.
	Targets         []string `toml:"targets,omitempty" json:"targets,omitempty"`
	KeyType         string   `toml:"key_type,omitempty" json:"key_type,omitempty"`
	NameConstraints bool     `toml:"name_constraints,omitempty" json:"name_constraints,omitempty"`

	ClientTLS ClientTLS `toml:"client_tls" json:"client_tls"`
	// ConsoleTLS allows a company's certificate for the console. It may be nil.
	ConsoleTLS *ConsoleTLS `toml:"console_tls,omitempty" json:"console_tls,omitempty"`
	// Outbound has a company's CA and proxy. It may be nil.
	Outbound *Outbound `toml:"outbound,omitempty" json:"outbound,omitempty"`
	// Settings are further settings of all servers, in the form of ticketing.toml.
	Settings map[string]any `toml:"settings,omitempty" json:"settings,omitempty"`
	Nodes    []Node         `toml:"node" json:"node"`
	Clients  []Client       `toml:"client" json:"client"`
	Admins   []Admin        `toml:"admin" json:"admin"`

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
	// Mode is generated (the default), provided or off.
	Mode string `toml:"mode,omitempty" json:"mode,omitempty"`
	// AllowPlaintext permits the mode off if clients run on other machines.
	AllowPlaintext bool `toml:"allow_plaintext,omitempty" json:"allow_plaintext,omitempty"`
	// ClientCertificates requires a certificate from each client, in addition to its token.
	ClientCertificates bool `toml:"client_certificates,omitempty" json:"client_certificates,omitempty"`
	// CA is the operator's CA in PEM form, for the mode provided. Without it, clients trust the
	// CAs of their system.
	CA string `toml:"ca,omitempty,multiline" json:"ca,omitempty"`
}

// Node is a node of the cluster.
type Node struct {
	ID string `toml:"id" json:"id"`
	// Hosts are the node's names and addresses. Clients and other nodes connect to the first. The
	// certificates contain all of them.
	Hosts []string `toml:"hosts" json:"hosts"`
	// SANs are additional names in the certificates, such as that of a load balancer for the
	// console.
	SANs []string `toml:"sans,omitempty" json:"sans,omitempty"`
	// Listen is the IP address to listen on. The default is all addresses of the machine, or
	// loopback if the first host is a loopback address. With Compose, 127.0.0.1 publishes the ports there.
	Listen string `toml:"listen,omitempty" json:"listen,omitempty"`
	// The default ports are 5225, 5226 and 5280.
	ClientPort int `toml:"client_port,omitempty" json:"client_port,omitempty"`
	RaftPort   int `toml:"raft_port,omitempty" json:"raft_port,omitempty"`
	AdminPort  int `toml:"admin_port,omitempty" json:"admin_port,omitempty"`
	// HTTPPort is the port of the HTTP API, if that is on. The default is ClientPort plus 2.
	HTTPPort int `toml:"http_port,omitempty" json:"http_port,omitempty"`
	// DataDir is the data directory. The default is /var/lib/ticketing. A relative path starts at
	// the node's directory.
	DataDir string `toml:"data_dir,omitempty" json:"data_dir,omitempty"`
	// Address is the static address of an appliance with its prefix length, such as 10.0.0.5/24. The
	// default is DHCP.
	Address string `toml:"address,omitempty" json:"address,omitempty"`
	// Gateway and DNS override those of the Spec. They need Address.
	Gateway string   `toml:"gateway,omitempty" json:"gateway,omitempty"`
	DNS     []string `toml:"dns,omitempty" json:"dns,omitempty"`
	// Settings are further settings of this node. They override those of the Spec.
	Settings map[string]any `toml:"settings,omitempty" json:"settings,omitempty"`
}

// Client is a program that uses locks. Several programs can share a client and its token.
type Client struct {
	Name string `toml:"name" json:"name"`
}

// Admin is a user of the console. Users with the role admin also get an operator certificate.
type Admin struct {
	Name string `toml:"name" json:"name"`
	Role string `toml:"role" json:"role"` // viewer, operator or admin
	// Manages has the prefixes of the namespaces that the user may operate. It is a pointer, so that Admin stays comparable.
	Manages *[]string `toml:"manages,omitempty" json:"manages,omitempty"`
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
	return "this key is the name of a section: see the example in ticketing help generate init"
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
