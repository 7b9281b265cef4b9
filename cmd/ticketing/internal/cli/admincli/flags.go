package admincli

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"syscall"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/settings"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// Flags are the connection flags of the commands that manage a server or a cluster.
type Flags struct {
	ConfigFlag, bundle string
	admin, credential  string
	nodes              []string
	cert, key, ca      string
	insecure           bool
}

// Add adds the flags to a command.
func (f *Flags) Add(cmd *cobra.Command) {
	fs := cmd.Flags()
	cli.TextVar(fs, &f.bundle, "bundle", "DIR", "directory from \"ticketing generate\", which has the cluster's addresses and certificates")
	cli.TextVar(fs, &f.ConfigFlag, "config", "FILE", "configuration file of a server or cluster node on this machine")
	if fs.Lookup("admin") == nil { // members add has its own
		cli.TextVar(fs, &f.admin, "admin", "URL", "URL of a remote server's console (or TICKETING_ADMIN)")
		cli.KeepInHints(fs, cli.AdminFlags, "admin")
	}
	cli.TextVar(fs, &f.credential, "credential-file", "FILE",
		"with --admin: file that contains the admin token (or TICKETING_ADMIN_CREDENTIAL_FILE, TICKETING_ADMIN_CREDENTIAL)")
	fs.Var(cli.ListFlag{To: &f.nodes, Kind: "HOST:PORT"}, "node",
		"address of a remote node, as the other nodes reach it; repeat it for each node. With --bundle, pass a node's ID instead")
	cli.TextVar(fs, &f.cert, "cert", "FILE", "with --node or --bundle: operator certificate in PEM format")
	cli.TextVar(fs, &f.key, "key", "FILE", "with --node or --bundle: the certificate's private key in PEM format")
	cli.TextVar(fs, &f.ca, "ca", "FILE", "PEM file with the CA certificates to trust; with --node or --bundle, this is the cluster's own CA")
	fs.BoolVar(&f.insecure, "insecure", false, "with --node: connect without TLS, for clusters that run without it")
	cli.KeepInHints(fs, cli.AdminFlags, "bundle", "config", "credential-file", "node", "cert", "key", "ca", "insecure")
}

// check returns an error if the flags can't be used together.
func (f *Flags) check() error {
	if f.bundle != "" {
		return f.checkWithBundle()
	}
	file, node := f.ConfigFlag != "", len(f.nodes) > 0
	partly := f.cert == "" || f.key == "" || f.ca == ""
	switch {
	case file && (f.admin != "" || node), node && f.admin != "":
		return errors.New("use only one of --config, --admin and --node")
	case f.credential != "" && (file || node):
		return errors.New("--credential-file requires --admin")
	case f.ca != "" && file:
		return errors.New("--ca requires --admin or --node")
	case !node && (f.cert != "" || f.key != "" || f.insecure):
		return errors.New("--cert, --key and --insecure require --node")
	case node && partly && f.cert+f.key+f.ca != "":
		return errors.New("--cert, --key and --ca must be used together")
	}
	return nil
}

func (f *Flags) checkWithBundle() error {
	switch {
	case f.ConfigFlag != "" || f.admin != "" || f.credential != "" || f.insecure:
		return errors.New("--bundle can't be used with --config, --admin, --credential-file or --insecure")
	case (f.cert == "") != (f.key == ""):
		return errors.New("--cert and --key must be used together")
	}
	return nil
}

// Connect returns a client for the server or the cluster that the flags and the environment select. It
// doesn't send a request yet.
func (f *Flags) Connect(cmd *cobra.Command, p *cli.Program) (*Remote, error) {
	if err := f.check(); err != nil {
		return nil, cli.UsageFault(cmd, err)
	}
	if f.bundle != "" {
		return f.connectBundle(cmd, p)
	}
	if len(f.nodes) > 0 {
		return f.connectNodes(cmd, p)
	}
	if admin := cmp.Or(f.admin, p.Getenv("TICKETING_ADMIN")); admin != "" && f.ConfigFlag == "" {
		return f.connectURL(cmd, p, admin)
	}
	cfg, err := settings.Load(p, f.ConfigFile(p))
	if err != nil {
		return nil, err
	}
	if cfg.Clustered() {
		return overOwnLink(cmd.Context(), p, &cfg)
	}
	_, port, err := net.SplitHostPort(cfg.Admin.Listen)
	if err != nil {
		return nil, cli.UsageFault(cmd, fmt.Errorf("invalid admin.listen: %w", err))
	}
	return f.connectLocal(p, port, false)
}

// OnThisMachine reports whether the server is selected by its configuration, and not by an address.
func (f *Flags) OnThisMachine(p *cli.Program) bool {
	return f.ConfigFlag != "" || f.bundle == "" && len(f.nodes) == 0 && cmp.Or(f.admin, p.Getenv("TICKETING_ADMIN")) == ""
}

// ConfigFile returns the configuration file of the server on this machine, or "" if none is installed.
func (f *Flags) ConfigFile(p *cli.Program) string {
	if _, err := os.Stat(p.Installed); f.ConfigFlag != "" || errors.Is(err, fs.ErrNotExist) {
		return f.ConfigFlag
	}
	return p.Installed // if it is not readable, the error says so
}

// connectLocal returns a client for the server on this machine with this admin port. It uses the
// server's Unix socket. If no server listens on it, or there is a credential and the socket can't be
// used, it connects to the port. Anybody's server may listen there, so it says so unless the user has named the port.
func (f *Flags) connectLocal(p *cli.Program, port string, portNamed bool) (*Remote, error) {
	addr := net.JoinHostPort("127.0.0.1", port)
	r := &Remote{check: "Check that the server is running. To choose another one, use --config, --admin or --node."}
	if !portNamed && f.ConfigFile(p) == "" { // probably a client's machine
		r.check = "This command manages the server on this machine, and none answers.\n" + p.StartServerTodo() + "\n" +
			"For a server on another machine, run the command there, or name that server:\n" +
			"--admin https://HOST:5280 --credential-file admin-token --ca ca.pem. A bundle has these files in admins/NAME.\n" +
			"If this machine has the whole bundle, use --bundle DIR.\n" +
			"For a server here with another admin port, use --config."
	}
	if !portNamed && f.ConfigFlag == "" && f.ConfigFile(p) != "" {
		r.check += "\n" + p.StartServerTodo()
	}
	r.check += lockVariablesText(p)
	if portNamed {
		r.Console = "http://" + addr
	} else {
		r.ignored = lockVariablesText(p)
	}
	local := &LocalServer{Program: p, Port: port}
	r.Servers = []adminclient.Endpoint{adminclient.NewEndpoint("the server on this machine with admin port "+port, "http://"+addr, func(ctx context.Context) (net.Conn, error) {
		c, err := local.Dial(ctx)
		noServer := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED) // a killed server leaves its socket
		if err == nil || !noServer && r.Header == nil {
			return c, err
		}
		var d net.Dialer
		c, err = d.DialContext(ctx, "tcp", addr)
		if err == nil && !portNamed {
			local.announce("the server at " + addr)
		}
		return c, err
	}).RefusingOld()}
	return r, f.authorize(p, r)
}

// lockVariablesText returns a space and a sentence for each variable that is set, but selects a server only for locks.
func lockVariablesText(p *cli.Program) (text string) {
	for _, variable := range []string{"TICKETING_ADDR", clientfile.Env} {
		if p.Getenv(variable) != "" {
			text += " " + variable + " is only for locks: this command reads TICKETING_ADMIN."
		}
	}
	return text
}

// connectURL returns a client for the admin server at a URL.
func (f *Flags) connectURL(cmd *cobra.Command, p *cli.Program, text string) (*Remote, error) {
	base, err := url.Parse(input.Trim(text))
	if err != nil || base.Scheme != "http" && base.Scheme != "https" || base.Host == "" || strings.Trim(base.Path, "/") != "" {
		return nil, cli.UsageFault(cmd, fmt.Errorf("invalid --admin %q: use a URL such as https://locks.example.com:5280", text))
	}
	r := &Remote{check: "Check that the server is running, and check --admin and --ca."}
	if err := f.authorize(p, r); err != nil {
		return nil, err
	}
	if base.Scheme == "http" && r.Header == nil && loopback.Is(base.Hostname()) && base.Port() != "" {
		return f.connectLocal(p, base.Port(), true)
	}
	if base.Scheme == "http" && r.Header != nil && !loopback.Is(base.Hostname()) {
		return nil, cli.UsageFault(cmd, fmt.Errorf("cannot send the admin token without TLS: use https://%s", base.Host))
	}
	transport := &http.Transport{DisableKeepAlives: true, ExpectContinueTimeout: adminclient.ContinueTimeout}
	transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, Time: certs.Now}
	if f.ca != "" {
		pem, err := input.ReadPEM(f.ca)
		pool := x509.NewCertPool()
		if err == nil && !pool.AppendCertsFromPEM(pem) {
			err = fmt.Errorf("no PEM certificate in file: %s", f.ca)
		}
		if err != nil {
			return nil, cli.NewFault(exitcode.Error, err, "No request was sent.", "Check --ca.")
		}
		if skipped := certs.CheckComplete(pem); skipped != nil {
			fmt.Fprintf(p.Stderr, "warning: a part of file %q is ignored: %v\n", f.ca, skipped)
		}
		transport.TLSClientConfig.RootCAs = pool
	}
	r.Console = base.Scheme + "://" + base.Host
	server := adminclient.Endpoint{Name: base.Host, URL: r.Console, Transport: transport}
	r.Servers = []adminclient.Endpoint{server.RefusingOld()}
	return r, nil
}

// authorize adds the credential from the flags or the environment, if there is one, to all requests.
func (f *Flags) authorize(p *cli.Program, r *Remote) error {
	credential := input.Trim(p.Getenv(cli.CredentialEnv))
	if name := cmp.Or(f.credential, p.Getenv("TICKETING_ADMIN_CREDENTIAL_FILE")); name != "" {
		var err error
		if credential, err = input.ReadToken(input.Path(name)); err != nil {
			return cli.NewFault(exitcode.Error, err, "No request was sent.", "Check --credential-file and the permissions of the file.")
		}
	}
	if strings.ContainsFunc(credential, unicode.IsControl) { // HTTP can't send it
		return cli.NewFault(exitcode.Error, fmt.Errorf("invalid admin token: %s", input.TokenHint(credential)), "No request was sent.",
			"Use only the admin token, on one line.")
	}
	if credential != "" {
		r.Header = http.Header{"Authorization": {"Bearer " + credential}}
	}
	return nil
}
