package crontabcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/runflags"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// This file connects a crontab's lines with run and with the server: their flags, and their declaration.

// parseRunArguments is a crontab.RunParser that uses the flags of run.
func parseRunArguments(args []string, getenv func(string) string) (crontab.Run, error) {
	var f runflags.Flags
	cmd := &cobra.Command{Use: "run"}
	f.Add(cmd)
	fs := cmd.Flags()
	fs.SetOutput(io.Discard)
	err := cli.ExplainFlagError(fs, fs.Parse(args))

	run := crontab.Run{
		Schedule: f.Schedule, LateAfter: f.LateAfter, Watched: f.WatchOnly, Again: f.Again,
		WaitsForChildren: f.WaitChildren, LimitsChildren: fs.Changed("kill-after"),
		HasOtherPeriod: f.OncePer > 0 || f.Cooldown > 0, AcceptsOne: slices.Contains(f.SuccessCodes, 1),
	}
	run.Note = f.Note
	if fs.NArg() > 0 && fs.ArgsLenAtDash() != 0 {
		run.Key = fs.Arg(0)
	}
	if f.Zone != nil {
		run.Zone = f.Zone.String()
	}
	if err != nil {
		run.Watched = slices.Contains(args, "--watch-only") // the parser has stopped at the mistake
		return run, err
	}
	if fs.ArgsLenAtDash() != 1 || fs.NArg() < 2 {
		return run, errors.New("expected KEY -- COMMAND, and the five fields of --schedule in quotes")
	}
	err = cmp.Or(cmd.PreRunE(cmd, nil), f.Check(fs.Changed))
	if err != nil {
		return run, err
	}

	inCron := &cli.Program{Stderr: io.Discard}
	for _, v := range cli.ClientEnv {
		inCron.Env = append(inCron.Env, v.Name+"="+getenv(v.Name))
	}
	cfg, err := namedConfig(&f.Client, inCron)
	run.Server, run.Files = flagsFor(cfg)
	run.ClientFile = cfg.ClientFile
	return run, err
}

// namedConfig returns the configuration of the flags and their variables. It has the default address only if they name it.
func namedConfig(f *lockcli.Flags, p *cli.Program) (client.Config, error) {
	cfg, err := f.OwnConfig(p)
	if !f.NamesServer(p) {
		cfg.Addrs = nil
	}
	return cfg, err
}

// flagsFor returns the client flags that give a configuration, and the files among them.
func flagsFor(cfg client.Config) (flags, files []string) {
	if len(cfg.Addrs) > 0 {
		flags = append(flags, "--addr", strings.Join(cfg.Addrs, ","))
	}
	switch cfg.TLS.Mode {
	case client.TLSSystem:
		flags = append(flags, "--tls")
	case client.TLSInsecureSkipVerify:
		flags = append(flags, "--insecure-skip-verify")
	}
	if cfg.Token != "" {
		flags = append(flags, "--token", cfg.Token)
	}
	for _, f := range fileFlags(&cfg) {
		if *f.file != "" {
			flags, files = append(flags, f.name, *f.file), append(files, *f.file)
		}
	}
	return flags, files
}

type fileFlag struct {
	name string
	file *string
}

func fileFlags(cfg *client.Config) []fileFlag {
	return []fileFlag{
		{"--client-file", &cfg.ClientFile}, {"--token-file", &cfg.TokenFile},
		{"--ca", &cfg.TLS.CAFile}, {"--cert", &cfg.TLS.CertFile}, {"--key", &cfg.TLS.KeyFile},
	}
}

func isSet(f *lockcli.Flags) bool { return f.File != "" || f.SeparateFlag() != "" }

// namesServer reports whether the flags or their variables set anything but the default.
func namesServer(f *lockcli.Flags, p *cli.Program) bool {
	cfg, _ := namedConfig(f, &cli.Program{Env: p.Env, Stderr: io.Discard})
	flags, _ := flagsFor(cfg)
	return len(flags) > 0 && !slices.Equal(flags, []string{"--addr", lockcli.DefaultAddr})
}

// hasSettings reports whether the command has any client flag or variable.
func hasSettings(f *lockcli.Flags, p *cli.Program) bool {
	return isSet(f) || p.Getenv(clientfile.Env) != "" || lockcli.SeparateVariable(p) != ""
}

// serverOfEntries returns the client flags that all wrapped entries have, or nil. It never returns a client token,
// which a variable may have set, because every user could see it among the arguments.
func serverOfEntries(file *crontab.File) []string {
	flags, err := file.Server()
	if err != nil || slices.Contains(flags, "--token") {
		return nil
	}
	return flags
}

// wrapOptions returns the options that lead wrapped lines to the server of this command.
func wrapOptions(f *lockcli.Flags, p *cli.Program) (o crontab.Options, err error) {
	cfg, err := namedConfig(f, p)
	if err != nil {
		return o, err
	}
	for _, flag := range fileFlags(&cfg) {
		if *flag.file == "" {
			continue
		}
		*flag.file, err = filepath.Abs(*flag.file)
		if err != nil {
			return o, err
		}
	}
	err = checkClientConfig(cfg)
	if err != nil {
		return o, err
	}

	o.ServerIsDefault = !isSet(f)
	if cfg.Token != "" {
		o.NoServer = errors.New("the entries need the client token, which every user could see in them: " +
			"put it into a file, and use --token-file or --client-file")
		return o, nil
	}
	o.Server, _ = flagsFor(cfg)
	return o, nil
}

// checkClientConfig reads the files of a configuration, and contacts no server.
func checkClientConfig(cfg client.Config) error {
	if cfg.ClientFile == "" && len(cfg.Addrs) == 0 {
		cfg.Addrs = []string{lockcli.DefaultAddr}
	}
	cfg.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }
	broker, err := client.New(cfg)
	if err != nil {
		return err
	}
	broker.Close()
	return nil
}

// declareFile declares the jobs of a crontab, and prints what it has done.
func (f *crontabFlags) declareFile(ctx context.Context, p *cli.Program, in *crontabInput, file *crontab.File, to io.Writer) error {
	const unchanged = "Nothing was declared or withdrawn."
	label := file.Source.Label()
	jobs, err := file.Declared()
	switch {
	case in.isFailedPipe():
		return in.emptyFault()
	case label == "":
		return cli.NewFault(exitcode.Usage, errors.New("--declare needs the path of a crontab whose entries have a user field"),
			unchanged, "Install the file, and then run: ticketing crontab check FILE --declare")
	case err != nil:
		return cli.NewFault(exitcode.Error, fmt.Errorf("declare: %w", err), unchanged, "Correct the input.")
	}

	broker, err := f.connect(p, file)
	if err != nil {
		return cli.NewFault(exitcode.Error, fmt.Errorf("declare: %w", err), unchanged, "Name the server with --client-file or --addr, and check their files.")
	}
	defer broker.Close()
	ctx, stop := signals.Interruptible(ctx)
	defer stop()
	declared := make([]declaredJob, len(jobs))
	for i, job := range jobs {
		declared[i] = declaredJob(job)
	}
	withdrawn, err := declareJobs(ctx, broker, label, declared)
	for _, key := range withdrawn {
		fmt.Fprintf(to, "%s: withdrew %s\n", cli.Printable(label), cli.Printable(key))
	}
	if err != nil {
		return declareFault(ctx, err)
	}
	fmt.Fprintf(to, "%s: declared %s\n", cli.Printable(label), amount(len(jobs), "job"))
	return nil
}

// connect returns a broker for the server of the command's own flags and variables, or else for that of the lines.
func (f *crontabFlags) connect(p *cli.Program, file *crontab.File) (*client.Broker, error) {
	if hasSettings(&f.client, p) {
		return f.client.Connect(p, nameBroker)
	}
	args, err := file.Server()
	if err != nil {
		return nil, err
	}
	if !crontab.NamesServer(args) {
		err = lockcli.CheckDefaultAddr(p)
	}
	if err != nil {
		return nil, err
	}
	return connectWith(args)
}

// connectWith returns a broker for the client flags of an entry.
func connectWith(args []string) (*client.Broker, error) {
	var flags lockcli.Flags
	cmd := new(cobra.Command)
	flags.Add(cmd)
	err := cmd.ParseFlags(args)
	if err != nil {
		return nil, err
	}
	return flags.Connect(&cli.Program{Stderr: io.Discard}, nameBroker) // a token among them is on no command line
}

func nameBroker(c *client.Config) { c.Name = client.ProcessName("crontab") }

func declareFault(ctx context.Context, err error) *cli.Fault {
	o := lockcli.OutcomeOf(err)
	a := cli.Advice{Means: "The declaration may be incomplete. Run this again when the server is up.", Todo: o.Acquire.Todo}
	switch o.Err {
	case client.ErrDenied:
		a.Todo = "If the client token is limited to a namespace, the keys must start with it: use wrap --prefix."
	case client.ErrUnsupported:
		a.Todo = "Until the server can store declarations, leave out --declare."
	case client.ErrIndeterminate:
		a.Todo = "Try again."
	}
	return &cli.Fault{Exit: lockcli.ExitOr(ctx, err, o.Exit), Err: err, Advice: a}
}
