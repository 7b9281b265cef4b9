package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/base/legacy"
)

// acceptOldNames makes a command and its subcommands accept the command lines of commit 98929e1.
func acceptOldNames(p *Program, cmd *cobra.Command) {
	for _, below := range cmd.Commands() {
		acceptOldNames(p, below)
	}
	name := ShortPath(cmd)
	for _, a := range legacy.Flags[name] {
		cmd.Flags().String(a.Old, "", "")
		cmd.Flags().Lookup(a.Old).Hidden = true
	}
	next := cmd.RunE
	if next == nil || name == "serve" { // config.Load translates its flags, with one warning for all sources
		return
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		args, used, err := translate(cmd, args)
		if err != nil {
			return UsageFault(cmd, err)
		}
		if used != nil {
			fmt.Fprintln(p.Stderr, "warning:", legacy.Warning(used))
		}
		return next(cmd, args)
	}
}

// translate sets today's flags from the old ones. It returns the arguments, and the old names in use.
func translate(cmd *cobra.Command, args []string) (_ []string, used []legacy.Alias, err error) {
	fs, name := cmd.Flags(), ShortPath(cmd)
	given := GivenFlags(fs)
	for _, a := range legacy.Flags[name] {
		value, ok := given[a.Old]
		if !ok {
			continue
		}
		used = append(used, legacy.Alias{Old: "--" + a.Old, New: "--" + a.New})
		if a.Old == "acknowledge" {
			if value != legacy.PlainClients {
				return nil, nil, fmt.Errorf("invalid --%s %q: use --%s", a.Old, value, a.New)
			}
			value = "true"
		}
		if !fs.Changed(a.New) {
			err = errors.Join(err, fs.Set(a.New, value))
		}
	}
	switch {
	case name == "generate init" && given["tls"] == legacy.TLSOwn:
		used = append(used, legacy.Alias{Old: "--tls " + legacy.TLSOwn, New: "--tls " + deploy.TLSOwn})
		err = errors.Join(err, fs.Set("tls", deploy.TLSOwn))
	case name == "watch" && given["key"] != "" && !fs.Changed("node") && !fs.Changed("bundle"): // with these, it is a private key
		used = append(used, legacy.Alias{Old: "--key KEY", New: "the argument KEY"})
		args = append(args, given["key"])[:1]
		err = fs.Set("key", "")
	}
	return args, used, err
}

// PrintWithOldFields is PrintJSON for a command whose fields had other names.
func PrintWithOldFields(w io.Writer, command string, v any) error {
	var b bytes.Buffer
	if err := PrintJSON(&b, v); err != nil {
		return err
	}
	_, err := w.Write(legacy.AddFields(command, b.Bytes()))
	return Printed(err)
}
