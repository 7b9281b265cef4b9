package main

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

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/server/nodeconfig"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/loopback"
	"github.com/ticketing-io/ticketing/internal/certs"
	"github.com/ticketing-io/ticketing/internal/clientfile"
	"github.com/ticketing-io/ticketing/internal/input"
)

// installedConfig is the path where a bundle's install.sh installs the configuration file.
const installedConfig = "/etc/ticketing/ticketing.toml"

// credentialEnv is the environment variable that contains the admin credential.
const credentialEnv = "TICKETING_ADMIN_CREDENTIAL"

// adminEnv are the environment variables of the commands that manage a server.
var adminEnv = []envVar{
	{"TICKETING_ADMIN", "URL of the admin server"},
	{"TICKETING_ADMIN_CREDENTIAL_FILE", "file that contains the admin credential"},
	{credentialEnv, "admin credential; ignored if a file is set"},
}

// remoteFlags are the connection flags of the commands that manage a server or a cluster.
type remoteFlags struct {
	config, bundle    string
	admin, credential string
	nodes             []string
	cert, key, ca     string
	insecure          bool
}

func (f *remoteFlags) add(cmd *cobra.Command) {
	fs := cmd.Flags()
	textVar(fs, &f.bundle, "bundle", "DIR", "bundle of a cluster, which has its addresses and an operator certificate")
	textVar(fs, &f.config, "config", "FILE", "configuration file of a server or a cluster node")
	if fs.Lookup("admin") == nil { // members add has its own
		textVar(fs, &f.admin, "admin", "URL", "URL of a remote admin server (or TICKETING_ADMIN)")
	}
	textVar(fs, &f.credential, "credential-file", "FILE", "with --admin: file that contains the admin credential (or TICKETING_ADMIN_CREDENTIAL_FILE, TICKETING_ADMIN_CREDENTIAL)")
	fs.Var(listFlag{&f.nodes, "HOST:PORT"}, "node", "raft address of a remote cluster node; repeat it for each node. With --bundle: the ID of a node")
	textVar(fs, &f.cert, "cert", "FILE", "with --node or --bundle: operator certificate, PEM")
	textVar(fs, &f.key, "key", "FILE", "with --node or --bundle: private key of the certificate, PEM")
	textVar(fs, &f.ca, "ca", "FILE", "with --node or --bundle: CA of the cluster, PEM; with --admin: trust only the CAs in this file")
	fs.BoolVar(&f.insecure, "insecure", false, "with --node: connect without TLS, for clusters that run without it")
}

// check returns an error if the flags can't be used together.
func (f *remoteFlags) check() error {
	if f.bundle != "" {
		return f.checkWithBundle()
	}
	file, node := f.config != "", len(f.nodes) > 0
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

func (f *remoteFlags) checkWithBundle() error {
	switch {
	case f.config != "" || f.admin != "" || f.credential != "" || f.insecure:
		return errors.New("--bundle can't be used with --config, --admin, --credential-file or --insecure")
	case (f.cert == "") != (f.key == ""):
		return errors.New("--cert and --key must be used together")
	}
	return nil
}

// connect returns a client for the server or the cluster that the flags and the environment select. It
// doesn't send a request yet.
func (f *remoteFlags) connect(cmd *cobra.Command, p *program) (*remote, error) {
	if err := f.check(); err != nil {
		return nil, usageFault(cmd, err)
	}
	if f.bundle != "" {
		return f.connectBundle(cmd, p)
	}
	if len(f.nodes) > 0 {
		return f.connectNodes(cmd, p)
	}
	if admin := cmp.Or(f.admin, p.getenv("TICKETING_ADMIN")); admin != "" && f.config == "" {
		return f.connectURL(cmd, p, admin)
	}
	cfg, err := loadConfig(p, f.configFile(p))
	if err != nil {
		return nil, err
	}
	if cfg.Clustered() {
		return overOwnLink(cmd.Context(), p, &cfg)
	}
	_, port, err := net.SplitHostPort(cfg.Admin.Listen)
	if err != nil {
		return nil, usageFault(cmd, fmt.Errorf("invalid admin.listen: %w", err))
	}
	return f.connectLocal(p, port, false)
}

// onThisMachine reports whether the server is selected by its configuration, and not by an address.
func (f *remoteFlags) onThisMachine(p *program) bool {
	return f.config != "" || f.bundle == "" && len(f.nodes) == 0 && cmp.Or(f.admin, p.getenv("TICKETING_ADMIN")) == ""
}

// configFile returns the configuration file of the server on this machine, or "" if none is installed.
func (f *remoteFlags) configFile(p *program) string {
	if _, err := os.Stat(p.installed); f.config != "" || errors.Is(err, fs.ErrNotExist) {
		return f.config
	}
	return p.installed // if it is not readable, the error says so
}

// loadConfig reads the addresses and certificates in a server's configuration. It ignores errors in
// other settings.
func loadConfig(p *program, file string) (config.Config, error) {
	loaded, err := nodeconfig.Load(config.Sources{File: file, Env: p.lookupEnv})
	cfg := loaded.Config
	var all, ours config.Faults
	if err != nil && !errors.As(err, &all) {
		return cfg, err
	}
	for _, n := range all {
		if n.Key == "" || strings.HasPrefix(n.Key, "cluster") || n.Key == "admin.listen" {
			ours = append(ours, n)
		}
	}
	if ours != nil {
		return cfg, configFault(ours, advice{"Nothing was done.", "Correct the errors listed above."})
	}
	return cfg, nil
}

// connectLocal returns a client for the server on this machine with this admin port. It uses the
// server's Unix socket. If no server listens on it, or there is a credential and the socket can't be
// used, it connects to the port. Anybody's server may listen there, so it says so unless the user has named the port.
func (f *remoteFlags) connectLocal(p *program, port string, portNamed bool) (*remote, error) {
	addr := net.JoinHostPort("127.0.0.1", port)
	r := &remote{check: "Check that the server is running. To choose another one, use --config, --admin or --node."}
	if !portNamed && f.configFile(p) == "" { // probably a client's machine
		r.check = "This command manages the server on this machine, and none answers. Run it on the server, or name that:\n" +
			"--admin https://HOST:5280 --credential-file admin-token --ca ca.pem. A bundle has these files in admins/NAME.\n" +
			"If this machine has the whole bundle, use --bundle DIR.\n" +
			"For a server here with another admin port, use --config."
	}
	for _, variable := range []string{"TICKETING_ADDR", clientfile.Env} {
		if p.getenv(variable) != "" {
			r.check += " " + variable + " is only for locks: this command reads TICKETING_ADMIN."
		}
	}
	local := &localServer{p: p, port: port}
	r.Servers = []adminclient.Endpoint{adminclient.NewEndpoint("the server on this machine with admin port "+port, "http://"+addr, func(ctx context.Context) (net.Conn, error) {
		c, err := local.dial(ctx)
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
	})}
	return r, f.authorize(p, r)
}

// connectURL returns a client for the admin server at a URL.
func (f *remoteFlags) connectURL(cmd *cobra.Command, p *program, text string) (*remote, error) {
	base, err := url.Parse(input.Trim(text))
	if err != nil || base.Scheme != "http" && base.Scheme != "https" || base.Host == "" || strings.Trim(base.Path, "/") != "" {
		return nil, usageFault(cmd, fmt.Errorf("invalid --admin %q: use a URL such as https://locks.example.com:5280", text))
	}
	r := &remote{check: "Check that the server is running, and check --admin and --ca."}
	if err := f.authorize(p, r); err != nil {
		return nil, err
	}
	if base.Scheme == "http" && r.Header == nil && loopback.Is(base.Hostname()) && base.Port() != "" {
		return f.connectLocal(p, base.Port(), true)
	}
	if base.Scheme == "http" && r.Header != nil && !loopback.Is(base.Hostname()) {
		return nil, usageFault(cmd, fmt.Errorf("cannot send the credential without TLS: use https://%s", base.Host))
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
			return nil, &fault{exitError, err, advice{"No request was sent.", "Check --ca."}}
		}
		transport.TLSClientConfig.RootCAs = pool
	}
	r.Servers = []adminclient.Endpoint{{Name: base.Host, URL: base.Scheme + "://" + base.Host, Transport: transport}}
	return r, nil
}

// authorize adds the credential from the flags or the environment, if there is one, to all requests.
func (f *remoteFlags) authorize(p *program, r *remote) error {
	credential := input.Trim(p.getenv(credentialEnv))
	if name := cmp.Or(f.credential, p.getenv("TICKETING_ADMIN_CREDENTIAL_FILE")); name != "" {
		var err error
		if credential, err = input.ReadToken(input.Path(name)); err != nil {
			return &fault{exitError, err, advice{"No request was sent.", "Check --credential-file and the permissions of the file."}}
		}
	}
	if strings.ContainsFunc(credential, unicode.IsControl) { // HTTP can't send it
		return &fault{exitError, fmt.Errorf("invalid admin credential: %s", input.TokenHint(credential)), advice{"No request was sent.", "Use only the credential, on one line."}}
	}
	if credential != "" {
		r.Header = http.Header{"Authorization": {"Bearer " + credential}}
	}
	return nil
}
