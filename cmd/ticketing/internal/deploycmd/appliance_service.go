package deploycmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/settings"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/deploy/machine"
)

// newApplianceService returns the commands that the appliance's services run.
func newApplianceService(p *cli.Program) *cobra.Command {
	cmd := &cobra.Command{Use: "on-appliance", Short: "Commands of the appliance's services", Hidden: true}
	cmd.AddCommand(newApplianceSetup(), newApplianceScreen(p), newApplianceInstall(), &cobra.Command{
		Use:   "configure",
		Short: "Store the appliance.iso on standard input",
		Args:  cli.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return machine.Configure(cmd.Context(), cmd.InOrStdin(), p.Stdout)
		},
	}, &cobra.Command{
		Use:   "services",
		Short: "Apply the time servers and the syslog server",
		Args:  cli.ExactArgs(),
		RunE:  func(cmd *cobra.Command, _ []string) error { return machine.ApplyServices(cmd.Context()) },
	})
	return cmd
}

func newApplianceInstall() *cobra.Command {
	return &cobra.Command{
		Use:   "install",
		Short: "Install the update that the server has received",
		Args:  cli.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			version, err := machine.InstallReceived(cmd.Context())
			if err == nil {
				fmt.Fprintf(cmd.OutOrStdout(), "installed version %s; it starts with the next boot\n", version)
			}
			return err
		},
	}
}

func newApplianceSetup() *cobra.Command {
	return &cobra.Command{
		Use:   "setup DIR",
		Short: "Write the configuration of an appliance without a bundle",
		Args:  cli.ExactArgs("DIR"),
		RunE:  func(_ *cobra.Command, args []string) error { return machine.Setup(args[0], time.Now()) },
	}
}

func newApplianceScreen(p *cli.Program) *cobra.Command {
	return &cobra.Command{
		Use:   "screen DEVICE...",
		Short: "Show the state of the appliance on terminals",
		Args:  cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var screens []io.Writer
			for _, name := range args {
				terminal, err := machine.OpenTerminal(name)
				if err != nil {
					continue // the machine doesn't have it
				}
				defer terminal.Close()
				screens = append(screens, terminal)
				go terminal.Serve(cmd.Context())
			}
			if len(screens) == 0 {
				return errors.New("cannot open any of the terminals")
			}
			machine.Show(cmd.Context(), screens, func() machine.Status { return applianceStatus(cmd, p) })
			return nil
		},
	}
}

// setupProblem is the file with the last lines of a setup that failed.
const setupProblem = "/run/appliance/problem"

// applianceStatus returns what the screen shows.
func applianceStatus(cmd *cobra.Command, p *cli.Program) machine.Status {
	s := serverStatus(cmd, p)
	_, s.Built = machine.Build()
	s.Trial, s.TypedAddress = machine.IsTrial(), machine.HasTypedAddress()
	if problem, err := os.ReadFile(setupProblem); err == nil {
		s.Problems = append(s.Problems, "the setup from the volume TICKETING failed:")
		s.Problems = append(s.Problems, strings.Split(strings.TrimSpace(cli.Printable(string(problem))), "\n")...)
	}
	return s
}

// serverStatus returns the status of the server. If it doesn't answer, the reason is a problem.
func serverStatus(cmd *cobra.Command, p *cli.Program) machine.Status {
	ctx, cancel := context.WithTimeout(cmd.Context(), adminclient.RequestTimeout)
	defer cancel()
	s := machine.Status{Version: p.Version, Health: "starting"}
	s.Name, _ = os.Hostname()
	s.Addresses, _ = machine.Addresses()
	cfg, err := settings.Load(p, p.Installed)
	if err != nil {
		s.Problems = []string{err.Error()}
		return s
	}
	_, s.AdminPort, _ = net.SplitHostPort(cfg.Admin.Listen)
	s.Fingerprint, _ = machine.Fingerprint(machine.ConsoleCertificate(&cfg, s.Addresses))
	r, err := (&admincli.Flags{}).Connect(cmd, p)
	if err != nil {
		s.Problems = []string{err.Error()}
		return s
	}
	if r.Close != nil {
		defer r.Close()
	}
	o, err := admincli.Overview(ctx, r)
	if err != nil {
		s.Problems = []string{screenProblem(err)}
		return s
	}
	s.Health = view.Verdicts[o.Health.State]
	for _, problem := range o.Health.Problems {
		s.Problems = append(s.Problems, cli.Printable(problem.Message))
	}
	s.Role = "single server"
	for _, m := range o.Members {
		if m.ID == cfg.Cluster.NodeID {
			s.Role = m.Role + " of a cluster"
		}
	}
	if !cfg.Clustered() {
		var made struct{ Code string }
		if r.Ask(ctx, &adminclient.Request{Path: "/session/code", Body: []byte{}, Timeout: adminclient.RequestTimeout}, adminclient.Decode(&made)) == nil {
			s.Code = "in the console with the code " + made.Code
		}
	}
	return s
}

// screenProblem returns why the server gave no overview. Until a starting server has opened its local socket, the
// request goes to the console's port, whose TLS rejects it without an error code.
func screenProblem(err error) string {
	p, answered := errors.AsType[*answer.Problem](err)
	rejectedByTLS := answered && p.Status == http.StatusBadRequest && p.Code == ""
	if rejectedByTLS {
		return "the server is starting: its local socket is not open yet"
	}
	if errors.Is(err, syscall.ECONNREFUSED) {
		return "the server is not running yet: it waits up to 30 seconds for the network"
	}
	return err.Error()
}
