package main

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
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientfile"
	"github.com/ticketing-io/ticketing/internal/input"
)

const defaultWait = 5 * time.Second

// defaultAddr is the address of a server that runs without configuration.
var defaultAddr = net.JoinHostPort("127.0.0.1", strconv.Itoa(wire.DefaultPort))

// tokenEnv is the environment variable that contains the client token.
const tokenEnv = "TICKETING_TOKEN"

// clientEnv are the environment variables of the commands that acquire, renew or release locks.
var clientEnv = []envVar{
	{clientfile.Env, "client.json with addresses, CA and client token; excludes the variables below"},
	{"TICKETING_ADDR", "server addresses as HOST:PORT, comma-separated"},
	{"TICKETING_TOKEN_FILE", "file that contains the client token"},
	{tokenEnv, "client token; ignored if a file is set"},
	{"TICKETING_CA", "PEM file with the CAs to trust; turns on TLS"},
	{"TICKETING_CLIENT_CERT", "with TLS: PEM file with the client certificate"},
	{"TICKETING_CLIENT_KEY", "with TLS: PEM file with the key of that certificate"},
}

// clientFlags are the connection flags of run, holder, acquire, renew, release and bench.
type clientFlags struct {
	file       string
	addrs      []string
	token      string
	tokenFile  string
	tls        bool
	ca         string
	cert, key  string
	skipVerify bool
}

func (f *clientFlags) add(cmd *cobra.Command) {
	fs := cmd.Flags()
	textVar(fs, &f.file, "client-file", "FILE",
		"client.json with the addresses, the CA and the client token (or "+clientfile.Env+")")
	fs.Var(listFlag{&f.addrs, "HOST:PORT"}, "addr", "server address; repeat it for each node of a cluster (default "+defaultAddr+", or TICKETING_ADDR)")
	textVar(fs, &f.tokenFile, "token-file", "FILE", "file that contains the client token (or TICKETING_TOKEN_FILE, TICKETING_TOKEN)")
	textVar(fs, &f.token, "token", "TOKEN", "client token; visible to every user of this machine")
	fs.BoolVar(&f.tls, "tls", false, "use TLS, and trust the CAs of this system")
	textVar(fs, &f.ca, "ca", "FILE", "use TLS, and trust only the CAs in this PEM file (or TICKETING_CA)")
	textVar(fs, &f.cert, "cert", "FILE", "client certificate in PEM, if the server requires one (or TICKETING_CLIENT_CERT)")
	textVar(fs, &f.key, "key", "FILE", "private key of the client certificate in PEM (or TICKETING_CLIENT_KEY)")
	fs.BoolVar(&f.skipVerify, "insecure-skip-verify", false, "use TLS without verifying the server's certificate; for tests only")
	notBoth(cmd, "token", "token-file")
	notBoth(cmd, "ca", "insecure-skip-verify")
}

// connect creates a broker from the flags and the environment. It prints a warning if the client
// token is on the command line, where other users can see it.
func (f *clientFlags) connect(p *program, change ...func(*client.Config)) (*client.Broker, error) {
	if f.token != "" {
		fmt.Fprintln(p.stderr, "warning: --token is visible to every user of this machine; use --token-file or TICKETING_TOKEN")
	}
	cfg, err := f.config(p)
	if err != nil {
		return nil, err
	}
	for _, c := range change {
		c(&cfg)
	}
	cfg.Events = warnOfIdentity(p, cfg.Events)
	return client.New(cfg)
}

// warnOfIdentity returns an event function that prints each change of the cluster's identity, and calls next, which may be nil.
func warnOfIdentity(p *program, next func(client.Event)) func(client.Event) {
	return func(e client.Event) {
		if e.Kind == client.EventIdentity {
			fmt.Fprintf(p.stderr, "warning: %s\n", printable(e.Err.Error()))
		}
		if next != nil {
			next(e)
		}
	}
}

// config chooses between a client file and the separate settings. It never mixes them, so that a file's token
// goes only to the file's servers (docs/CLIENT.md, "The client file").
func (f *clientFlags) config(p *program) (client.Config, error) {
	inherited := input.Path(p.getenv(clientfile.Env))
	switch {
	case f.file != "":
		return client.Config{ClientFile: f.file}, excludes("--client-file", f.separateFlag())
	case inherited == "":
		return f.separateConfig(p)
	case len(f.addrs) > 0:
		fmt.Fprintf(p.stderr, "warning: --addr is set, so the addresses, CA and token in %s are not used\n", clientfile.Env)
		return f.separateConfig(p)
	}
	return client.Config{ClientFile: inherited}, excludes(clientfile.Env, cmp.Or(f.separateFlag(), separateVariable(p)))
}

// excludes returns the error for another setting beside a client file, or nil if there is none.
func excludes(file, other string) error {
	if other == "" {
		return nil
	}
	return fmt.Errorf("%w: %s and %s cannot be used together: the client file has the addresses, the CA and the token; "+
		"remove one of the two", client.ErrConfig, file, other)
}

// separateFlag returns a flag that is set and that a client file replaces, or "".
func (f *clientFlags) separateFlag() string {
	switch {
	case len(f.addrs) > 0:
		return "--addr"
	case f.token != "":
		return "--token"
	case f.tokenFile != "":
		return "--token-file"
	case f.tls:
		return "--tls"
	case f.ca != "":
		return "--ca"
	case f.cert != "":
		return "--cert"
	case f.key != "":
		return "--key"
	case f.skipVerify:
		return "--insecure-skip-verify"
	}
	return ""
}

// separateVariable is like separateFlag, for the environment. The variables of the libraries count too, so that a
// job and its programs don't use different servers.
func separateVariable(p *program) string {
	for _, v := range append(slices.Clip(clientEnv), envVar{name: "TICKETING_URL"}) {
		if v.name != clientfile.Env && input.Trim(p.getenv(v.name)) != "" {
			return v.name
		}
	}
	return ""
}

func (f *clientFlags) separateConfig(p *program) (client.Config, error) {
	cfg := client.Config{Addrs: splitList(strings.Join(f.addrs, ","))}
	if len(cfg.Addrs) == 0 {
		cfg.Addrs = splitList(p.getenv("TICKETING_ADDR"))
	}
	if len(cfg.Addrs) == 0 {
		cfg.Addrs = []string{defaultAddr}
	}
	switch {
	case f.tokenFile != "":
		cfg.TokenFile = f.tokenFile
	case f.token != "":
		cfg.Token = input.Trim(f.token)
	case p.getenv("TICKETING_TOKEN_FILE") != "":
		cfg.TokenFile = input.Path(p.getenv("TICKETING_TOKEN_FILE"))
	default:
		cfg.Token = input.Trim(p.getenv(tokenEnv))
	}
	switch {
	case f.skipVerify:
		cfg.TLS.Mode = client.TLSInsecureSkipVerify
	case f.ca != "":
		cfg.TLS.Mode, cfg.TLS.CAFile = client.TLSCA, f.ca
	case f.tls:
		cfg.TLS.Mode = client.TLSSystem
	case p.getenv("TICKETING_CA") != "":
		cfg.TLS.Mode, cfg.TLS.CAFile = client.TLSCA, input.Path(p.getenv("TICKETING_CA"))
	}
	err := f.setCertificate(p, &cfg)
	return cfg, err
}

// setCertificate adds the client certificate. Without TLS, it ignores the variables, which may be meant for a
// library that uses another port.
func (f *clientFlags) setCertificate(p *program, cfg *client.Config) error {
	cert, key, names := f.cert, f.key, "--cert and --key"
	hasFlag := cert != "" || key != ""
	if !hasFlag && cfg.TLS.Mode != client.TLSOff {
		cert, key = input.Path(p.getenv("TICKETING_CLIENT_CERT")), input.Path(p.getenv("TICKETING_CLIENT_KEY"))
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

// warnOfKey prints a warning if a key starts or ends with an invisible character. Such a key is valid, and it is
// another lock than the one that people see.
func warnOfKey(p *program, key string) {
	first, _ := utf8.DecodeRuneInString(key)
	last, _ := utf8.DecodeLastRuneInString(key)
	invisible := func(r rune) bool { return unicode.IsSpace(r) || unicode.In(r, unicode.Cf, unicode.Cc) }
	edges := []rune{first, last}
	at := slices.IndexFunc(edges, invisible)
	rejectedLater := !wire.ValidKey(key) || strings.Contains(key, "\r")
	if at < 0 || rejectedLater {
		return
	}
	fmt.Fprintf(p.stderr, "warning: the key %q has an invisible character (%U) at its edge, so it is another lock than %q\n",
		key, edges[at], strings.TrimFunc(key, invisible))
}

// inTrace returns a context whose requests belong to the trace of the calling process, if it has one.
func inTrace(ctx context.Context, p *program) context.Context {
	ctx = client.WithTraceParent(ctx, input.Trim(p.getenv("TRACEPARENT")))
	return client.WithTraceState(ctx, input.Trim(p.getenv("TRACESTATE")))
}

// splitList splits a comma-separated list. It trims spaces and drops empty elements.
func splitList(s string) []string {
	var list []string
	for part := range strings.SplitSeq(s, ",") {
		if part = strings.TrimSpace(part); part != "" {
			list = append(list, part)
		}
	}
	return list
}

// wholeSeconds rounds up to seconds, the unit of the protocol. The client library does the same.
func wholeSeconds(d time.Duration) time.Duration {
	return (d + time.Second - 1).Truncate(time.Second)
}

// parseToken parses a fencing token from the command line.
func parseToken(s string) (uint64, error) {
	token, err := strconv.ParseUint(input.Trim(s), 10, 64)
	if err != nil || token == 0 {
		return 0, fmt.Errorf("invalid TOKEN %q: use the number that acquire printed", s)
	}
	return token, nil
}
