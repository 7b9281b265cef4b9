package servecmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/internal/datadir"
	"github.com/ticketing-io/ticketing/cmd/internal/instance"
	"github.com/ticketing-io/ticketing/cmd/internal/support"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/settings"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

func newCheckConfig(p *cli.Program) *cobra.Command {
	var withEnv, asJSON bool
	var c configCheck
	cmd := &cobra.Command{
		Use:   "check-config FILE",
		Short: "Check a configuration file",
		Args:  cli.ExactArgs("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c.sources = config.Sources{File: args[0]}
			if withEnv {
				store := &storage{env: p.LookupEnv}
				c.sources.Env, c.sources.DefaultPlace = p.LookupEnv, store.finder(cmd.Context())
			}
			if asJSON {
				return c.printJSON(p)
			}
			return c.printText(p)
		},
	}
	cmd.Flags().BoolVar(&withEnv, "env", false, "also apply environment variables, as serve does")
	cmd.Flags().BoolVar(&c.withOrigins, "sources", false, "always show where each value comes from")
	cli.TextVar(cmd.Flags(), &c.user, "user", "NAME", "when run as root, read the files with this user's permissions")
	cli.JSONFlag(cmd, &asJSON)
	return cmd
}

// configCheck is a run of check-config.
type configCheck struct {
	sources     config.Sources
	user        string
	withOrigins bool
}

// load returns the configuration with all warnings that a server would log, and that of a pause at its next start.
func (c *configCheck) load(p *cli.Program) (*nodeconfig.Loaded, error) {
	l, err := loadAsService(p, c.sources, c.user)
	if c.sources.Env == nil { // the server may have another environment
		l.Warnings = append(l.Warnings, config.UnprefixedVariables(p.LookupEnv)...)
	}
	if err != nil {
		return l, err
	}
	l.Warnings = append(l.Warnings, instance.CheckManages(&l.Config, l.Credentials)...)
	l.Warnings = append(l.Warnings, l.PauseWarnings()...)
	if c.sources.Env == nil {
		return l, nil
	}
	if err := datadir.CheckMount(support.DataDir(&l.Config), c.sources.Env); err != nil {
		return l, config.Faults{{Text: err.Error() + "; mount a named volume or a host directory there"}}
	}
	return l, nil
}

func (c *configCheck) printText(p *cli.Program) error {
	loaded, err := c.load(p)
	cli.PrintWarnings(p.Stderr, loaded.Warnings)
	if err != nil {
		return settings.Fault(err, cli.Advice{Means: "A server cannot start with this file.", Todo: "Correct the errors listed above."})
	}
	if err := printSummary(p.Stdout, c.sources.File, loaded.Config); err != nil {
		return cli.Printed(err)
	}
	return cli.Printed(printOrigins(p.Stdout, loaded, c.origins(loaded)))
}

// origins returns the values with their sources, unless all come from the named file and nobody has asked.
func (c *configCheck) origins(l *nodeconfig.Loaded) []apitypes.Setting {
	if !c.withOrigins && !l.Received() && !l.HasTaken() && !l.InPod() && l.Returned() == "" {
		return nil
	}
	var list []apitypes.Setting
	for _, s := range l.Origins() {
		list = append(list, apitypes.Setting(s))
	}
	return list
}

func printOrigins(w io.Writer, l *nodeconfig.Loaded, origins []apitypes.Setting) error {
	if origins == nil {
		return nil
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	if l.Received() {
		fmt.Fprintf(t, "\nRevision %s from ticketing apply is in effect.\n", l.Revision)
	}
	if l.InPod() {
		fmt.Fprintf(t, "\nThe credentials of revision %s are in effect.\n", l.Revision)
	}
	if l.HasTaken() {
		fmt.Fprintf(t, "\nThe credentials of revision %s from another node are in effect.\n", l.CredentialRevision())
	}
	for _, edit := range l.Kept {
		fmt.Fprintf(t, "Edited on this machine: %s\n", cli.Printable(edit))
	}
	fmt.Fprint(t, "\nSETTING\tFROM\tVALUE\n") // the value comes last, because a list of members is long
	for _, s := range origins {
		fmt.Fprintf(t, "%s\t%s\t%s\n", s.Key, cli.Printable(s.Source), cli.Printable(s.Value))
	}
	return t.Flush()
}

func printSummary(w io.Writer, file string, cfg config.Config) error {
	transport := "plain TCP"
	if cfg.TLS.Cert != "" {
		transport = "TLS"
	}
	if cfg.TLS.ClientCA != "" {
		transport = "TLS with client certificates"
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "%s: ok\n", file)
	fmt.Fprintf(t, "listen\t%s, %s\n", cfg.Listen, transport)
	fmt.Fprintf(t, "client tokens\t%d\n", len(cfg.ClientTokens))
	fmt.Fprintf(t, "max waiters\t%d per key, %d in total\n", cfg.MaxWaiters, cfg.MaxTotalWaiters)
	fmt.Fprintf(t, "max connections\t%d\n", cfg.MaxConnections)
	for _, n := range cfg.Namespaces {
		fmt.Fprintf(t, "namespace\t%s\n", n)
	}
	for _, r := range cfg.Receivers {
		fmt.Fprintf(t, "receiver\t%s\n", r)
	}
	if provider := cfg.Admin.OIDC; provider.Issuer != "" {
		fmt.Fprintf(t, "sign-in\t%s, client %s\n", provider.Issuer, provider.ClientID)
	}
	for _, g := range cfg.Admin.OIDC.Grants {
		fmt.Fprintf(t, "grant\t%s\n", g)
	}
	fmt.Fprintf(t, "log\t%s, %s\n", strings.ToLower(cfg.LogLevel.String()), cfg.LogFormat)
	if cfg.InMemory {
		fmt.Fprint(t, "data directory\tnone; the locks are only in memory\n")
	} else if !cfg.Clustered() {
		fmt.Fprintf(t, "data directory\t%s\n", cmp.Or(cfg.DataDir, "in the state directory of the server's user"))
	}
	if cfg.Clustered() {
		one := cfg.Cluster
		between := "TLS"
		if one.Cert == "" {
			between = "plain TCP"
		}
		members := "joins an existing cluster"
		switch n := len(one.Members); {
		case n == 1:
			members = "1 member"
		case n > 1:
			members = fmt.Sprintf("%d members", n)
		}
		fmt.Fprintf(t, "cluster\tnode %s, %s, %s, %s\n", one.NodeID, members, one.Listen, between)
		fmt.Fprintf(t, "data directory\t%s\n", one.DataDir)
	}
	return t.Flush()
}

// checkedJSON is the output of check-config --json.
type checkedJSON struct {
	OK       bool               `json:"ok"`
	Errors   []noteJSON         `json:"errors"`
	Warnings []noteJSON         `json:"warnings"`
	Settings []apitypes.Setting `json:"settings,omitempty"`
}

type noteJSON struct {
	Source string `json:"source"`
	Key    string `json:"key"`
	Text   string `json:"text"`
}

func (c *configCheck) printJSON(p *cli.Program) error {
	loaded, err := c.load(p)
	warnings := loaded.Warnings
	if c.sources.Env != nil {
		warnings = append(p.UnknownEnv(), warnings...)
	}
	var faults config.Faults
	if err != nil && !errors.As(err, &faults) {
		return err
	}
	result := checkedJSON{err == nil, notesJSON(faults), notesJSON(warnings), c.origins(loaded)}
	if err := cli.PrintJSON(p.Stdout, result); err != nil {
		return err
	}
	if !result.OK {
		return &cli.ExitCodeError{Code: exitcode.Error}
	}
	return nil
}

func notesJSON(notes []config.Note) []noteJSON {
	list := make([]noteJSON, 0, len(notes))
	for _, n := range notes {
		list = append(list, noteJSON{n.Source, n.Key, n.Text})
	}
	return list
}
