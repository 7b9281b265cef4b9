package deploycmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/rollout"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

const defaultApplyTimeout = 2 * time.Minute

// applyFlags are the flags of apply. The zero value has the defaults, except for timeout.
type applyFlags struct {
	operatorFlags
	dryRun, asJSON, skipSteps bool
	timeout                   time.Duration
	mayRevoke                 func(token string) bool // see rollout.Rollout
	spareHolders              bool                    // the same
}

func newApply(p *cli.Program) *cobra.Command {
	var f applyFlags
	cmd := &cobra.Command{
		Use:   "apply DIR",
		Short: "Update a running cluster to match its bundle",
		Args:  cli.ExactArgs("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(cmd); err != nil {
				return err
			}
			if f.timeout <= 0 {
				return cli.UsageFault(cmd, errors.New("--timeout must be positive"))
			}
			return f.apply(cmd.Context(), p, args[0])
		},
	}
	fs := cmd.Flags()
	fs.BoolVar(&f.dryRun, "dry-run", false, "validate and show the changes, but don't make them")
	f.register(cmd)
	fs.BoolVar(&f.skipSteps, "skip-steps", false,
		"replace a client's token, or the CA that clients trust, in one step, even though that locks out clients that still have the old one")
	cli.DurationVar(fs, &f.timeout, "timeout", defaultApplyTimeout, "how long to wait for a node to restart or catch up")
	cli.JSONFlag(cmd, &f.asJSON)
	cli.KeepInHints(fs, cli.ApplyFlags, "operator", "cert", "key", "ca")
	return cmd
}

// applyChange is "ticketing apply DIR" for the flag --apply. It revokes no other client tokens than the removed ones,
// and lets no namespace shut out a known holder or waiter.
func applyChange(ctx context.Context, p *cli.Program, dir string, removed []string) error {
	f := applyFlags{timeout: defaultApplyTimeout, spareHolders: true}
	f.mayRevoke = func(token string) bool { return slices.Contains(removed, token) }
	return f.apply(ctx, p, dir)
}

func (f *applyFlags) apply(ctx context.Context, p *cli.Program, dir string) error {
	contents, bundle, err := loadRendered(dir)
	if err != nil {
		return bundles.Fault(dir, err)
	}
	if contents.Target == deploy.TargetKubernetes {
		return f.printKubectl(p, dir)
	}

	cluster, err := f.connect(ctx, p, dir, contents, "ticketing apply")
	if err != nil {
		return err
	}
	defer cluster.close()
	ctx, stop := signals.Interruptible(ctx)
	defer stop()

	out := newApplyOutput(p, f, &bundle, contents.Name, cluster.operator)
	r := &rollout.Rollout{
		Bundle: bundle, Cluster: cluster, SkipSteps: f.skipSteps, MayRevoke: f.mayRevoke, SpareHolders: f.spareHolders,
		Timeout: f.timeout, Planned: out.addSteps, Done: out.step, Waiting: out.waiting,
	}
	plan := r.Prepare(ctx)
	if ctx.Err() != nil {
		return out.finish(ctx, applyFailed, nil)
	}
	out.plan(plan)

	switch {
	case plan.Refusals != nil:
		return out.finish(ctx, applyRefused, plan.Refusals)
	case plan.Reachable() == 0 && contents.Target == deploy.TargetCompose && !contents.OnLoopback:
		return out.finish(ctx, applyFailed, append(plan.Obstacles, outsideCompose(dir, bundle.Nodes[0].ID)))
	case plan.Reachable() == 0:
		return out.finish(ctx, applyFailed, plan.Obstacles)
	}
	problems := plan.Obstacles
	if !f.dryRun {
		problems = r.Run(ctx, plan)
	}
	if problems != nil {
		return out.finish(ctx, applyIncomplete, problems)
	}
	return out.finish(ctx, applyDone, nil)
}

// loadRendered reads a bundle. It returns an error if the nodes' files don't have all edits.
func loadRendered(dir string) (*deploy.Contents, rollout.Bundle, error) {
	b, contents, err := bundles.LoadContents(dir)
	if err != nil {
		return nil, rollout.Bundle{}, err
	}
	current, err := b.Revision()
	if err != nil && !errors.Is(err, deploy.ErrNoRevision) {
		return nil, rollout.Bundle{}, err
	}

	render := "ticketing generate render " + dir
	if current.IsZero() {
		return nil, rollout.Bundle{}, cli.NewFault(exitcode.Refused, fmt.Errorf("%s has no revision, because an early version has rendered it", dir),
			"Nothing was changed.", "Render it again, and then install each node once more: "+render)
	}
	if b.Unrendered() {
		return nil, rollout.Bundle{}, cli.NewFault(exitcode.Refused, fmt.Errorf("%s was edited after it was last rendered", dir),
			"Nothing was changed.", "Regenerate the bundle from your edits, and apply it: "+render+" --apply")
	}
	return contents, rollout.Bundle{
		Dir: dir, Revision: current, Nodes: contents.Members, Removed: contents.Removed, AddNodeFlags: addNodeFlags(b, contents.Target),
		CheckCertificates: func(id string, files []string) ([]string, []string) {
			faults, warnings := b.CheckCertificates(id, files, certs.Now())
			return textsOf(faults), textsOf(warnings)
		},
		Install: func(n config.Member) string {
			advice := installAdvice(contents.Target, filepath.Clean(dir), n, "")
			lacksISO := contents.Target == deploy.TargetAppliance && contents.Files[n.ID]["appliance.iso"] == nil
			if lacksISO {
				advice += ". Only a bundle with the node's keys has that file, so ask its owner to pull"
			}
			return advice
		},
		Replace: func(n config.Member) string { return replaceAdvice(contents.Target, filepath.Clean(dir), n) },
		Restart: func(n config.Member) string { return restartAdvice(contents.Target, filepath.Clean(dir), n) },
		Tokens:  contents.Tokens, Namespaces: contents.Namespaces, Unverified: !contents.ClientsHaveCA,
	}, nil
}

func textsOf(list []deploy.Fault) (texts []string) {
	for _, item := range list {
		texts = append(texts, item.String())
	}
	return texts
}

// addNodeFlags returns the flags that "generate add-node" needs for a new machine, apart from the IDs.
func addNodeFlags(b *deploy.Bundle, target string) (flags string) {
	if target != deploy.TargetCompose {
		flags += " --host HOST"
	}
	if !b.HasCAKeys() {
		flags += " --ca-keys DIR"
	}
	return flags
}

// installAdvice returns how a node of a target gets its files without apply. options are for the shell of an installer.
func installAdvice(target, dir string, n config.Member, options string) string {
	switch target {
	case deploy.TargetSystemd, deploy.TargetDeb:
		host, _, _ := net.SplitHostPort(n.Raft) // the generator has checked it
		return fmt.Sprintf("ticketing generate installer %s %s | ssh root@%s sh%s", dir, n.ID, host, options)
	case deploy.TargetAppliance:
		return fmt.Sprintf("attach %s/nodes/%s/appliance.iso to its machine, and start or restart that", dir, n.ID)
	case deploy.TargetCompose:
		return fmt.Sprintf("docker compose --project-directory %s up -d --no-deps --force-recreate %s", dir, n.ID)
	}
	return fmt.Sprintf("ticketing serve --config %s/nodes/%s/ticketing.toml", dir, n.ID)
}

// replaceAdvice is installAdvice for a node that has the files of another bundle.
func replaceAdvice(target, dir string, n config.Member) string {
	advice := installAdvice(target, dir, n, " -s -- --replace")
	if target == deploy.TargetAppliance {
		advice += `. If it refuses the file, upload it with "ticketing appliance configure --replace"`
	}
	return advice
}

// restartAdvice returns how a node of a target is restarted without apply.
func restartAdvice(target, dir string, n config.Member) string {
	if target != deploy.TargetSystemd && target != deploy.TargetDeb {
		return installAdvice(target, dir, n, "") // the other targets read their files at each start
	}
	host, _, _ := net.SplitHostPort(n.Raft) // the generator has checked it
	return fmt.Sprintf("ssh root@%s systemctl restart ticketing", host)
}

// outsideCompose is the likely reason why no node of a Compose project is reachable.
func outsideCompose(dir, id string) rollout.Problem {
	return rollout.Problem{
		Message: "Compose doesn't publish the cluster's port",
		Hint: "If the nodes run, apply from inside their network:\n" +
			fmt.Sprintf(`docker compose --project-directory %[1]s run --rm --no-deps -v "$(realpath %[1]s):/bundle:ro,z" %s apply /bundle`, dir, id),
	}
}

// printKubectl prints the command that brings a bundle to Kubernetes.
func (f *applyFlags) printKubectl(p *cli.Program, dir string) error {
	command := fmt.Sprintf("kubectl apply -k %[1]s && %[1]s/restart.sh", filepath.Clean(dir))
	if f.asJSON {
		return cli.PrintJSON(p.Stdout, map[string]string{"result": "kubernetes", "command": command})
	}
	return cli.PrintText(p.Stdout, "Nothing was changed: in Kubernetes, the nodes get their files from a Secret. Run:\n\n  %s", cli.Printable(command))
}
