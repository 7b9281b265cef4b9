package main

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/instance"
	"github.com/ticketing-io/ticketing/core/config"
)

func newCheckConfig(p *program) *cobra.Command {
	var withEnv, asJSON bool
	cmd := &cobra.Command{
		Use:     "check-config FILE",
		Short:   "Check a configuration file",
		GroupID: groupServer,
		Long: `Check a configuration file and all files that it names, and list every error with its line.
The server is not started, and no secrets are printed. The exit code is 1 if there are errors.
Warnings do not change it.`,
		Example: `  ticketing check-config ticketing.toml
  TICKETING_CLIENT_TOKENS_FILE=tokens ticketing check-config ticketing.toml --env --json`,
		Args: exactArgs("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			sources := config.Sources{File: args[0]}
			if withEnv {
				sources.Env = p.lookupEnv
			}
			if asJSON {
				return checkJSON(p, sources)
			}
			return check(p, sources)
		},
	}
	cmd.Flags().BoolVar(&withEnv, "env", false, "also apply environment variables, as serve does")
	jsonFlag(cmd, &asJSON)
	return cmd
}

// check checks a configuration and prints the result as text.
func check(p *program, sources config.Sources) error {
	cfg, warnings, err := loadWhole(sources)
	printWarnings(p.stderr, warnings)
	if err != nil {
		return configFault(err, advice{"A server cannot start with this file.", "Correct the errors listed above."})
	}
	return printed(printSummary(p.stdout, sources.File, cfg))
}

// loadWhole loads a configuration and its file of admin credentials, as a server does at startup.
func loadWhole(sources config.Sources) (config.Config, config.Warnings, error) {
	cfg, warnings, err := config.Load(sources)
	if err != nil || cfg.Admin.CredentialsFile == "" {
		return cfg, warnings, err
	}
	credentials, err := access.ReadFile(cfg.Admin.CredentialsFile)
	if err != nil {
		return cfg, warnings, config.Faults{{Key: "admin.credentials_file", Source: sources.File, Text: err.Error()}}
	}
	return cfg, append(warnings, instance.CheckManages(&cfg, credentials)...), nil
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
	if cfg.Durable() {
		fmt.Fprintf(t, "data directory\t%s\n", cfg.DataDir)
	}
	if cfg.Clustered() {
		one := cfg.Cluster
		between := "TLS"
		if one.Cert == "" {
			between = "plain TCP"
		}
		members := "joins an existing cluster"
		if n := len(one.Members); n > 0 {
			members = fmt.Sprintf("%d members", n)
		}
		fmt.Fprintf(t, "cluster\tnode %s, %s, %s, %s\n", one.NodeID, members, one.Listen, between)
		fmt.Fprintf(t, "data directory\t%s\n", one.DataDir)
	}
	return t.Flush()
}

// checkedJSON is the output of check-config --json.
type checkedJSON struct {
	OK       bool       `json:"ok"`
	Errors   []noteJSON `json:"errors"`
	Warnings []noteJSON `json:"warnings"`
}

type noteJSON struct {
	Source string `json:"source"`
	Key    string `json:"key"`
	Text   string `json:"text"`
}

func checkJSON(p *program, sources config.Sources) error {
	_, warnings, err := loadWhole(sources)
	if sources.Env != nil {
		warnings = append(p.unknownEnv(), warnings...)
	}
	var faults config.Faults
	if err != nil && !errors.As(err, &faults) {
		return err
	}
	result := checkedJSON{err == nil, notesJSON(faults), notesJSON(warnings)}
	if err := printWithOldFields(p.stdout, "check-config", result); err != nil {
		return err
	}
	if !result.OK {
		return &exitCodeError{code: exitError}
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

// configFault returns a fault that lists all errors in a configuration.
func configFault(err error, a advice) error {
	var faults config.Faults
	if !errors.As(err, &faults) {
		return &fault{exitError, err, a}
	}
	return &fault{exitError, fmt.Errorf("invalid configuration\n%w", faults), a}
}
