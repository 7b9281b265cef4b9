package deploycmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// initFlags are the flags of generate init.
type initFlags struct {
	ChangeFlags
	webhookFile             string
	out, name, nodes, tls   string
	target, dataDir         string
	hosts, clients, admins  []string
	gateways, dns, domains  []string
	certificates, plaintext bool
	http, consoleChanges    bool
}

func newGenerateInit(p *cli.Program) *cobra.Command {
	f := initFlags{out: deploy.SpecFile}
	cmd := &cobra.Command{
		Use:   "init [DIR]",
		Short: "Create the bundle of a new cluster",
		Args:  cli.OptionalArg("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return initSpec(cmd, p, f)
			}
			return initBundle(cmd, p, f, args[0])
		},
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	cli.TextVar(fs, &f.out, "out", "FILE", "file to write if you don't pass DIR")
	cli.TextVar(fs, &f.name, "name", "NAME", "name of the cluster (default: the name of DIR, or else \"locks\")")
	cli.TextVar(fs, &f.nodes, "nodes", "N", "without --host: number of nodes to run on this machine: 1, 3 or 5 (default 3)")
	fs.Var(cli.ListFlag{To: &f.hosts, Kind: "HOST,..."}, "host",
		"one node's host names and IP addresses, starting with the one to connect to; repeat the flag for each node")
	cli.TextVar(fs, &f.target, "target", "TARGET", "how you want to run the nodes: "+strings.Join(deploy.Targets(), ", ")+" (default: you start them yourself)")
	fs.Var(cli.ListFlag{To: &f.gateways, Kind: "ADDRESS"}, "gateway",
		"router for static addresses, such as --host 10.0.0.11/24; pass it once, or once for each node")
	fs.Var(cli.ListFlag{To: &f.dns, Kind: "ADDRESS,..."}, "dns", "DNS servers, instead of any from DHCP")
	fs.Var(cli.ListFlag{To: &f.domains, Kind: "DOMAIN,..."}, "search-domain", "domains that complete short host names")
	fs.Var(cli.ListFlag{To: &f.clients, Kind: "NAME"}, "client", "name of an application or team that will use locks; can be repeated (default app)")
	fs.Var(cli.ListFlag{To: &f.admins, Kind: "NAME[=ROLE]"}, "admin",
		"console user to create, with the role viewer, operator or admin; can be repeated (default admin=admin)")
	cli.TextVar(fs, &f.tls, "tls", "MODE", "TLS certificates for client connections: generated, provided (you supply your own) or off (default generated)")
	cli.TextVar(fs, &f.dataDir, "data-dir", "DIR", "where each node stores its data; a relative path starts at the node's configuration directory")
	fs.BoolVar(&f.certificates, "client-certificates", false,
		"require a certificate from clients, in addition to their client token")
	fs.BoolVar(&f.plaintext, "allow-plaintext", false, "with --tls off: let clients on other machines connect without TLS")
	fs.BoolVar(&f.http, "http", false,
		"turn on the HTTP API, which clients in Python, Java and other languages use (on by default if you pass DIR and use TLS)")
	fs.BoolVar(&f.consoleChanges, "console-changes", false, "let admins change clients, users and receivers in the console")
	cli.TextVar(fs, &f.webhookFile, "webhook-url-file", "FILE", "file that contains the URL to send notifications to; use - for stdin")
	f.registerCAKeys(cmd)
	return cmd
}

// initBundle creates a bundle from the flags.
func initBundle(cmd *cobra.Command, p *cli.Program, f initFlags, dir string) error {
	if cmd.Flags().Changed("out") {
		return cli.UsageFault(cmd, errors.New("--out and DIR can't be used together: with DIR, the file is DIR/cluster.toml"))
	}
	if entries, _ := os.ReadDir(dir); len(entries) > 0 {
		return cli.NewFault(exitcode.Error, fmt.Errorf("%s is not empty", dir),
			"Nothing was written.", "Choose another directory. To update a bundle, use \"ticketing generate render\".")
	}
	if whole, err := filepath.Abs(dir); err == nil && f.name == "" {
		f.name = filepath.Base(whole)
	}
	var http *bool
	if cmd.Flags().Changed("http") {
		http = &f.http
	}

	s, err := f.spec(http)
	if err != nil {
		return cli.UsageFault(cmd, err)
	}
	o, err := f.options(p, dir)
	if err == nil && f.webhookFile != "" {
		o.WebhookURL, err = readWebhookURL(p, f.webhookFile)
	}
	if err == nil {
		err = createBundle(p, s, dir, o)
	}

	faults, _ := errors.AsType[deploy.Faults](err)
	for i := range faults {
		if faults[i].Field == "name" && !cmd.Flags().Changed("name") {
			faults[i].Text += "; it comes from DIR unless you set --name"
		}
	}
	return bundles.Fault("the configuration", err)
}

// readWebhookURL reads the URL from a file or the standard input. It is a secret, so it can't be an argument.
func readWebhookURL(p *cli.Program, name string) (string, error) {
	if strings.Contains(name, "://") {
		return "", errors.New("--webhook-url-file takes a file, because other users can see arguments: write the URL into one, or use - and a pipe")
	}

	var data []byte
	var err error
	if name == "-" {
		if cli.IsTerminalStream(p.Stdin) {
			fmt.Fprintln(p.Stderr, "Enter the webhook's URL, and then press Ctrl-D:")
		}
		data, err = io.ReadAll(io.LimitReader(p.Stdin, bundles.MaxWebhookURL+1))
	} else {
		data, err = input.ReadBytes(name, bundles.MaxWebhookURL)
	}
	if err != nil {
		return "", fmt.Errorf("--webhook-url-file: %w", err)
	}

	url, isValid := bundles.ParseWebhookURL(data)
	if !isValid {
		return "", errors.New("invalid URL in --webhook-url-file: write one line that starts with https:// or http://")
	}
	return url, nil
}

// initSpec writes a cluster.toml file from the flags.
func initSpec(cmd *cobra.Command, p *cli.Program, f initFlags) error {
	if f.caKeys != "" || f.webhookFile != "" {
		return cli.UsageFault(cmd, errors.New("--ca-keys and --webhook-url-file need the argument DIR, because cluster.toml has no secrets"))
	}
	if _, err := os.Lstat(f.out); err == nil {
		return cli.NewFault(exitcode.Error, fmt.Errorf("%s already exists", f.out), "Nothing was written.", "Edit the file, or choose another name with --out.")
	}
	s, err := f.spec(&f.http)
	if err != nil {
		return cli.UsageFault(cmd, err)
	}
	notes, err := s.CheckNew()
	if err != nil {
		return bundles.Fault("the configuration", err)
	}
	text, err := s.Format()
	if err == nil {
		err = writeNew(f.out, text, 0o644)
	}
	if err != nil {
		return bundles.Fault(f.out, err)
	}
	printNotes(p, notes)
	return cli.PrintText(p.Stdout, "Wrote %s. Edit it if necessary, then create the bundle:\n\n  %s generate render %s", f.out, programName(), f.out)
}

// writeNew writes a new file. It fails if the file exists.
func writeNew(name string, data []byte, mode os.FileMode) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}

// programName returns the name under which this program was started, for the commands that it prints.
func programName() string {
	if strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe") == "ticketing" {
		return os.Args[0]
	}
	return "ticketing"
}

// spec returns the description of the cluster that the flags select. A nil http leaves the HTTP API to the default.
func (f *initFlags) spec(http *bool) (deploy.Spec, error) {
	nodes, err := f.chosenNodes()
	if err != nil {
		return deploy.Spec{}, err
	}
	s := deploy.Spec{Name: cmp.Or(f.name, "locks"), Target: f.target, Nodes: nodes, ConsoleChanges: f.consoleChanges}
	s.ClientTLS = deploy.ClientTLS{Mode: f.tls, ClientCertificates: f.certificates, AllowPlaintext: f.plaintext}
	if err := f.setNetwork(&s); err != nil {
		return deploy.Spec{}, err
	}
	for _, name := range f.clients {
		s.Clients = append(s.Clients, deploy.Client{Name: name})
	}
	for _, user := range f.admins {
		name, role, ok := strings.Cut(user, "=")
		if !ok {
			role = "admin"
		}
		s.Admins = append(s.Admins, deploy.Admin{Name: name, Role: role})
	}
	return bundles.Answers{Spec: s, HTTP: http}.Complete(), nil
}

// setNetwork gives the cluster and its nodes the network settings of the flags.
func (f *initFlags) setNetwork(s *deploy.Spec) error {
	split := func(values []string) []string { return cli.SplitList(strings.Join(values, ",")) }
	s.DNS, s.SearchDomains = split(f.dns), split(f.domains)

	switch gateways := split(f.gateways); len(gateways) {
	case 0:
	case 1:
		s.Gateway = gateways[0]
	case len(s.Nodes):
		for i, gateway := range gateways {
			s.Nodes[i].Gateway = gateway
		}
	default:
		return fmt.Errorf("%d gateways for %s: pass --gateway once, or once for each --host", len(gateways), cli.Plural(len(s.Nodes), "node"))
	}
	return nil
}

// chosenNodes returns a node for each --host, or else as many nodes without hosts as --nodes says.
func (f *initFlags) chosenNodes() (nodes []deploy.Node, err error) {
	if f.hosts != nil {
		if f.nodes != "" && f.nodes != strconv.Itoa(len(f.hosts)) {
			return nil, fmt.Errorf("--nodes %s doesn't match the number of --host flags, %d: omit --nodes", f.nodes, len(f.hosts))
		}
		for i, list := range f.hosts {
			hosts := append([]string{}, cli.SplitList(list)...) // not nil, so that an empty --host is reported
			nodes = append(nodes, deploy.Node{ID: nodeID(i), Hosts: hosts, DataDir: f.dataDir})
		}
		return nodes, nil
	}

	n, err := strconv.Atoi(cmp.Or(f.nodes, "3"))
	if err != nil || n < 1 || n > 7 {
		return nil, fmt.Errorf("invalid --nodes %q: use 1, 3 or 5", f.nodes)
	}
	if bundles.NeedsHosts(f.target, n) {
		return nil, fmt.Errorf("--target %s requires --host for each machine", f.target)
	}
	for i := range n {
		nodes = append(nodes, deploy.Node{ID: nodeID(i), DataDir: f.dataDir})
	}
	return nodes, nil
}

func nodeID(i int) string { return string(rune('a' + i)) }
