package servecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/settings"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

func newReload(p *cli.Program) *cobra.Command {
	var flags admincli.Flags
	cmd := &cobra.Command{
		Use:   "reload",
		Short: "Reload the configuration of the server on this machine",
		Args:  cli.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			file := flags.ConfigFile(p)
			sources := config.Sources{File: file, Env: p.LookupEnv}
			loaded, err := nodeconfig.Load(sources)
			if err != nil {
				return settings.Fault(err, cli.Advice{Means: "Nothing was reloaded.", Todo: "Correct the errors listed above."})
			}
			warnIfUnreadable(p, sources)
			_, port, _ := net.SplitHostPort(loaded.Config.Admin.Listen) // it is valid
			server := &admincli.LocalServer{Program: p, Port: port}
			used, other, err := usesOtherFile(cmd.Context(), server, file)
			if err != nil {
				return err
			}
			if other && flags.ConfigFlag != "" {
				return cli.NewFault(exitcode.Error, fmt.Errorf("the server does not use %s: it was started with %s", file, cmp.Or(used, "no configuration file")),
					"Nothing was reloaded.", "To use this file, restart the server with --config.")
			} else if other {
				file = ""
			}
			if err := signalReload(cmd.Context(), server); err != nil {
				todo := "Check that the server is running. To choose another one, use --config."
				if flags.ConfigFlag == "" {
					todo += "\n" + p.StartServerTodo()
				}
				return cli.NewFault(exitcode.Error, fmt.Errorf("signal the server: %w", err), "Nothing was reloaded.", todo)
			}
			if file == "" {
				return cli.PrintText(p.Stdout, "the server is reloading, but no configuration file was checked: see its log for the result, or use --config")
			}
			return cli.PrintText(p.Stdout, "the configuration is valid, and the server is reloading it"+restartNote(cmd.Context(), server))
		},
	}
	cli.TextVar(cmd.Flags(), &flags.ConfigFlag, "config", "FILE", "configuration file of the server (default "+settings.InstalledFile+")")
	cli.KeepInHints(cmd.Flags(), cli.AdminFlags, "config")
	return cmd
}

// warnIfUnreadable warns about files that the service's user can't read. They don't prevent the signal, because
// the server may run with other rights.
func warnIfUnreadable(p *cli.Program, sources config.Sources) {
	_, err := loadAsService(p, sources, "")
	if faults, ok := errors.AsType[config.Faults](err); ok {
		cli.PrintWarnings(p.Stderr, config.Warnings(faults))
	}
}

// socketClient returns a client that asks a server over its socket.
func socketClient(server *admincli.LocalServer) *adminclient.Client {
	endpoint := adminclient.NewEndpoint("the server", "http://127.0.0.1:"+server.Port, server.Dial).RefusingOld()
	return &adminclient.Client{Once: true, Servers: []adminclient.Endpoint{endpoint}}
}

// restartNote returns the end of the answer of reload: the changes that the reload can't apply.
func restartNote(ctx context.Context, server *admincli.LocalServer) string {
	var status apitypes.Bundle
	if err := socketClient(server).Get(ctx, "/bundle", admincli.LocalQuery, &status); err != nil {
		return "; its log names any changes that need a restart"
	}
	if len(status.NeedRestart) == 0 {
		return "; no change needs a restart"
	}
	return "\nrestart the server to apply: " + cli.Printable(strings.Join(status.NeedRestart, ", "))
}

// usesOtherFile asks a server which file it reloads. It fails only if the server is too old, because a signal may
// still reach one that doesn't answer.
func usesOtherFile(ctx context.Context, server *admincli.LocalServer, file string) (used string, other bool, _ error) {
	var running struct{ File string }
	err := socketClient(server).Get(ctx, "/config", admincli.LocalQuery, &running)
	if errors.Is(err, adminclient.ErrTooOld) {
		return "", false, cli.NewFault(exitcode.Error, err, "Nothing was reloaded.", adminclient.TooOldTodo)
	}
	if err != nil {
		return "", false, nil
	}
	ours, _ := os.Stat(file)
	theirs, _ := os.Stat(running.File)
	return running.File, !os.SameFile(ours, theirs), nil
}

// signalReload sends SIGHUP to a server. Its local socket identifies the process.
func signalReload(ctx context.Context, server *admincli.LocalServer) error {
	ctx, cancel := context.WithTimeout(ctx, adminclient.RequestTimeout)
	defer cancel()
	c, err := server.Dial(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	return hangUpPeer(c.(*net.UnixConn))
}

// ReloadedSettings returns the names of the settings that a running server applies on SIGHUP.
func ReloadedSettings() (names []string) {
	for _, k := range config.Keys() {
		if k.Reload {
			names = append(names, k.Name)
		}
	}
	return names
}
