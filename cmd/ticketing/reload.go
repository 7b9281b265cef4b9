package main

import (
	"context"
	"fmt"
	"net"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/adminclient"
	"github.com/ticketing-io/ticketing/core/config"
)

func newReload(p *program) *cobra.Command {
	var flags remoteFlags
	cmd := &cobra.Command{
		Use:     "reload",
		Short:   "Make the server on this machine reload its tokens and certificates",
		GroupID: groupServer,
		Long: `Check the configuration, and send SIGHUP to the server on this machine or in this container. The
server reloads client tokens, namespaces, admin credentials, certificates and the log level, and logs
the result. Run it on Linux, as the server's user or as root.

In Docker, use it instead of "docker kill -s HUP", after which a container doesn't start at the next boot.`,
		Example: "  ticketing reload",
		Args:    exactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			file := flags.configFile(p)
			cfg, _, err := loadWhole(config.Sources{File: file, Env: p.lookupEnv})
			if err != nil {
				return configFault(err, advice{"Nothing was reloaded.", "Correct the errors listed above."})
			}
			if err := signalReload(cmd.Context(), cfg.Admin.Listen); err != nil {
				return &fault{exitError, fmt.Errorf("signal the server: %w", err),
					advice{"Nothing was reloaded.", "Check that the server is running. To choose another one, use --config."}}
			}
			if file == "" {
				return printText(p.stdout, "the server is reloading, but no configuration file was checked: see its log for the result, or use --config")
			}
			return printText(p.stdout, "the configuration is valid, and the server is reloading it")
		},
	}
	textVar(cmd.Flags(), &flags.config, "config", "FILE", "configuration file of the server (default "+installedConfig+")")
	return cmd
}

// signalReload sends SIGHUP to the server with an admin address. Its local socket identifies the process.
func signalReload(ctx context.Context, admin string) error {
	_, port, err := net.SplitHostPort(admin)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, adminclient.RequestTimeout)
	defer cancel()
	c, err := access.DialLocal(ctx, port)
	if err != nil {
		return err
	}
	defer c.Close()
	return hangUpPeer(c.(*net.UnixConn))
}
