// Package lockcli has the code shared by the commands that act as lock clients, such as "ticketing run" and "ticketing acquire".
// It defines their connection flags, connects to the server, and explains errors to the user.
package lockcli

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// DefaultWait is the default of --wait for acquire and bench.
const DefaultWait = 5 * time.Second

// DefaultAddr is the address of a server that runs without configuration.
var DefaultAddr = net.JoinHostPort("127.0.0.1", strconv.Itoa(wire.DefaultPort))

// Flags are the connection flags of run, holder, acquire, renew, release and bench.
type Flags struct {
	File       string
	addrs      []string
	token      string
	tokenFile  string
	TLS        bool
	ca         string
	Cert, Key  string
	skipVerify bool
	warns      bool // WarnOfNoServer has changed one configuration, which is enough
}

// Add adds the flags to a command.
func (f *Flags) Add(cmd *cobra.Command) {
	fs := cmd.Flags()
	cli.TextVar(fs, &f.File, "client-file", "FILE",
		"client.json with the addresses, the CA and the client token (or "+clientfile.Env+")")
	fs.Var(cli.ListFlag{To: &f.addrs, Kind: "HOST:PORT"}, "addr", "server address; repeat it for each node of a cluster (default "+DefaultAddr+", or TICKETING_ADDR)")
	cli.TextVar(fs, &f.tokenFile, "token-file", "FILE", "file that contains the client token (or TICKETING_TOKEN_FILE, TICKETING_TOKEN)")
	cli.TextVar(fs, &f.token, "token", "TOKEN", "the client token itself; prefer --token-file, because other users of this machine can see command lines")
	fs.BoolVar(&f.TLS, "tls", false, "use TLS, and trust this system's CAs")
	cli.TextVar(fs, &f.ca, "ca", "FILE", "use TLS, and trust only the CAs in this PEM file (or TICKETING_CA)")
	cli.TextVar(fs, &f.Cert, "cert", "FILE", "client certificate in PEM, if the server requires one (or TICKETING_CLIENT_CERT)")
	cli.TextVar(fs, &f.Key, "key", "FILE", "private key of the client certificate in PEM (or TICKETING_CLIENT_KEY)")
	fs.BoolVar(&f.skipVerify, "insecure-skip-verify", false, "use TLS without verifying the server's certificate; for tests only")
	cli.KeepInHints(fs, cli.ClientFlags, "client-file", "addr", "token-file", "tls", "ca", "cert", "key", "insecure-skip-verify")
	cli.NotBoth(cmd, "token", "token-file")
	cli.NotBoth(cmd, "ca", "insecure-skip-verify")
}

// Connect creates a broker from the flags and the environment. It prints a warning if the client
// token is on the command line, where other users can see it.
func (f *Flags) Connect(p *cli.Program, change ...func(*client.Config)) (*client.Broker, error) {
	if f.token != "" {
		fmt.Fprintln(p.Stderr, "warning: --token is visible to every user of this host; use --token-file or TICKETING_TOKEN")
	}
	cfg, err := f.Config(p)
	if err != nil {
		return nil, err
	}
	for _, c := range change {
		c(&cfg)
	}
	f.WarnOfNoServer(p, &cfg)
	cfg.Events = warnOfIdentity(p, cfg.Events)
	clienthook.SetCommand(&cfg)
	return client.New(cfg)
}

// warnOfIdentity returns an event function that prints each change of the cluster's identity, and calls next, which may be nil.
func warnOfIdentity(p *cli.Program, next func(client.Event)) func(client.Event) {
	return func(e client.Event) {
		if e.Kind == client.EventIdentity {
			fmt.Fprintf(p.Stderr, "warning: %s\n", cli.Printable(e.Err.Error()))
		}
		if next != nil {
			next(e)
		}
	}
}

// Config returns the configuration for the server that the command names. If it names none, that is the server of an
// enclosing run, or else the default address, unless that would be a guess.
func (f *Flags) Config(p *cli.Program) (client.Config, error) {
	if f.NamesServer(p) {
		return f.OwnConfig(p)
	}
	if p.Getenv(parentEnv) != "" {
		return f.parentConfig(p)
	}
	err := CheckDefaultAddr(p)
	if err != nil {
		return client.Config{}, err
	}
	return f.OwnConfig(p)
}

// OwnConfig chooses between a client file and the separate settings. It never mixes them, so that a file's token
// goes only to the file's servers (docs/internals/CLIENT.md, "The client file").
func (f *Flags) OwnConfig(p *cli.Program) (client.Config, error) {
	inherited := input.Path(p.Getenv(clientfile.Env))
	switch {
	case f.File != "":
		return client.Config{ClientFile: f.File}, excludes("--client-file", f.SeparateFlag())
	case inherited == "":
		return f.separateConfig(p)
	case len(f.addrs) > 0:
		fmt.Fprintf(p.Stderr, "warning: --addr is set, so the addresses, CA and token in %s are not used\n", clientfile.Env)
		return f.separateConfig(p)
	}
	return client.Config{ClientFile: inherited}, excludes(clientfile.Env, cmp.Or(f.SeparateFlag(), SeparateVariable(p)))
}

// excludes returns the error for another setting beside a client file, or nil if there is none.
func excludes(file, other string) error {
	if other == "" {
		return nil
	}
	return fmt.Errorf("%w: %s and %s cannot be used together: the client file has the addresses, the CA and the token; "+
		"remove one of the two", client.ErrConfig, file, other)
}

// SeparateFlag returns a flag that is set and that a client file replaces, or "".
func (f *Flags) SeparateFlag() string {
	switch {
	case len(f.addrs) > 0:
		return "--addr"
	case f.token != "":
		return "--token"
	case f.tokenFile != "":
		return "--token-file"
	case f.TLS:
		return "--tls"
	case f.ca != "":
		return "--ca"
	case f.Cert != "":
		return "--cert"
	case f.Key != "":
		return "--key"
	case f.skipVerify:
		return "--insecure-skip-verify"
	}
	return ""
}

// SeparateVariable is like SeparateFlag, for the environment. The variables of the libraries count too, so that a
// job and its programs don't use different servers.
func SeparateVariable(p *cli.Program) string {
	for _, v := range append(slices.Clip(cli.ClientEnv), cli.EnvVar{Name: "TICKETING_URL"}) {
		if v.Name != clientfile.Env && input.Trim(p.Getenv(v.Name)) != "" {
			return v.Name
		}
	}
	return ""
}

func (f *Flags) separateConfig(p *cli.Program) (client.Config, error) {
	cfg := client.Config{Addrs: cli.SplitList(strings.Join(f.addrs, ","))}
	if len(cfg.Addrs) == 0 {
		cfg.Addrs = cli.SplitList(p.Getenv("TICKETING_ADDR"))
	}
	if len(cfg.Addrs) == 0 {
		cfg.Addrs = []string{DefaultAddr}
	}
	switch {
	case f.tokenFile != "":
		cfg.TokenFile = f.tokenFile
	case f.token != "":
		cfg.Token = input.Trim(f.token)
	case p.Getenv("TICKETING_TOKEN_FILE") != "":
		cfg.TokenFile = input.Path(p.Getenv("TICKETING_TOKEN_FILE"))
	default:
		cfg.Token = input.Trim(p.Getenv(cli.TokenEnv))
	}
	switch {
	case f.skipVerify:
		cfg.TLS.Mode = client.TLSInsecureSkipVerify
	case f.ca != "":
		cfg.TLS.Mode, cfg.TLS.CAFile = client.TLSCA, f.ca
	case f.TLS:
		cfg.TLS.Mode = client.TLSSystem
	case p.Getenv("TICKETING_CA") != "":
		cfg.TLS.Mode, cfg.TLS.CAFile = client.TLSCA, input.Path(p.Getenv("TICKETING_CA"))
	}
	err := f.setCertificate(p, &cfg)
	return cfg, err
}

// setCertificate adds the client certificate. Without TLS, it ignores the variables, which may be meant for a
// library that uses another port.
func (f *Flags) setCertificate(p *cli.Program, cfg *client.Config) error {
	cert, key, names := f.Cert, f.Key, "--cert and --key"
	hasFlag := cert != "" || key != ""
	if !hasFlag && cfg.TLS.Mode != client.TLSOff {
		cert, key = input.Path(p.Getenv("TICKETING_CLIENT_CERT")), input.Path(p.Getenv("TICKETING_CLIENT_KEY"))
		key = cmp.Or(key, cert) // as in the libraries, one file can have both
		names = "TICKETING_CLIENT_CERT and TICKETING_CLIENT_KEY"
	}
	switch {
	case cert == "" && key == "":
		return nil
	case cert == "" || key == "":
		return fmt.Errorf("%w: %s must be used together", client.ErrConfig, names)
	case cfg.TLS.Mode == client.TLSOff:
		return fmt.Errorf("%w: --cert requires --tls or --ca", client.ErrConfig)
	}
	cfg.TLS.CertFile, cfg.TLS.KeyFile = cert, key
	return nil
}

// WarnOfKey prints a warning if a key starts or ends with an invisible character. Such a key is valid, and it is
// another lock than the one that people see.
func WarnOfKey(p *cli.Program, key string) {
	first, _ := utf8.DecodeRuneInString(key)
	last, _ := utf8.DecodeLastRuneInString(key)
	invisible := func(r rune) bool { return unicode.IsSpace(r) || unicode.In(r, unicode.Cf, unicode.Cc) }
	edges := []rune{first, last}
	at := slices.IndexFunc(edges, invisible)
	rejectedLater := !wire.ValidKey(key) || strings.Contains(key, "\r")
	if at < 0 || rejectedLater {
		return
	}
	fmt.Fprintf(p.Stderr, "warning: the key %q has an invisible character (%U) at its edge, so it is another lock than %q\n",
		key, edges[at], strings.TrimFunc(key, invisible))
}

// InTrace returns a context whose requests belong to the trace of the calling process, if it has one.
func InTrace(ctx context.Context, p *cli.Program) context.Context {
	ctx = client.WithTraceParent(ctx, input.Trim(p.Getenv("TRACEPARENT")))
	return client.WithTraceState(ctx, input.Trim(p.Getenv("TRACESTATE")))
}

// WholeSeconds rounds up to seconds, the unit of the protocol. The client library does the same.
func WholeSeconds(d time.Duration) time.Duration {
	return (d + time.Second - 1).Truncate(time.Second)
}

// ParseToken parses a fencing token from the command line.
func ParseToken(s string) (uint64, error) {
	token, err := strconv.ParseUint(input.Trim(s), 10, 64)
	if err != nil || token == 0 {
		return 0, fmt.Errorf("invalid TOKEN %q: use the number that acquire printed", s)
	}
	return token, nil
}

// CheckCooldown checks the value of --cooldown or --minimum.
func CheckCooldown(flag string, d time.Duration) error {
	if d < 0 || d > wire.MaxCooldown {
		return fmt.Errorf("invalid --%s %s: must be 0s to 7d", flag, d)
	}
	return nil
}
