package deploycmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/rollout"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
)

// The results of apply.
const (
	applyDone        = "done"
	applyIncomplete  = "incomplete"
	applyRefused     = "refused"
	applyFailed      = "failed"
	applyInterrupted = "interrupted"
)

var applyExits = map[string]int{applyIncomplete: exitcode.Degraded, applyRefused: exitcode.Refused, applyFailed: exitcode.Error}

// applyReport is the output of apply --json.
type applyReport struct {
	Result   string            `json:"result"`
	DryRun   bool              `json:"dry_run"`
	Cluster  string            `json:"cluster"`
	Revision applyRevision     `json:"revision"`
	Operator string            `json:"operator"`
	Nodes    []applyNode       `json:"nodes"`
	Steps    []applyStep       `json:"steps"`
	Problems []rollout.Problem `json:"problems"`
	Warnings []string          `json:"warnings,omitempty"`
	// Affected are the connections whose token the bundle revokes.
	Affected []rollout.Connection `json:"affected_connections,omitempty"`
	// ShutOut has the parts of the change that shut out clients. With ShutOutIncomplete, it may lack clients.
	ShutOut           []rollout.Exclusion `json:"shut_out,omitempty"`
	ShutOutIncomplete bool                `json:"shut_out_incomplete,omitempty"`
}

type applyRevision struct {
	Number int    `json:"number"`
	ID     string `json:"id"`
}

// applyNode is a node of the bundle before the first step.
type applyNode struct {
	ID        string               `json:"id"`
	Reachable bool                 `json:"reachable"`
	Revision  applyRevision        `json:"revision,omitzero"`
	Changes   *apitypes.BundlePlan `json:"changes,omitempty"`
}

type applyStep struct {
	rollout.Step
	Done bool `json:"done"`
}

// applyOutput prints the plan, each step and the result as they happen. With --json, it prints one report at the end.
// A failed write of the text is ignored, because it must not stop a rollout halfway.
type applyOutput struct {
	p      *cli.Program
	bundle *rollout.Bundle
	asJSON bool
	report applyReport
	done   int // steps

	awaitsRestore bool
}

func newApplyOutput(p *cli.Program, f *applyFlags, b *rollout.Bundle, cluster, operator string) *applyOutput {
	return &applyOutput{p: p, bundle: b, asJSON: f.asJSON, report: applyReport{
		DryRun: f.dryRun, Cluster: cluster, Revision: applyRevision{b.Revision.Number, b.Revision.ID}, Operator: operator,
		Nodes: []applyNode{}, Steps: []applyStep{}, Problems: []rollout.Problem{},
	}}
}

func (o *applyOutput) print(format string, args ...any) {
	if !o.asJSON {
		fmt.Fprint(o.p.Stdout, cli.Printable(fmt.Sprintf(format, args...)))
	}
}

func (o *applyOutput) plan(plan *rollout.Plan) {
	for _, n := range plan.Nodes {
		node := applyNode{ID: n.ID, Reachable: n.Err == nil, Revision: applyRevision{n.Revision().Number, n.Revision().ID}}
		if validated(plan, &n) {
			node.Changes = &n.Changes
		}
		o.report.Nodes = append(o.report.Nodes, node)
	}
	o.report.Affected, o.report.ShutOut, o.report.ShutOutIncomplete = plan.Affected, plan.ShutOut, plan.AffectedUnknown
	o.addSteps(plan.Steps)
	o.awaitsRestore = plan.AwaitsRestore()

	o.print("cluster %s, revision %s, operator %s\n\n", o.report.Cluster, o.bundle.Revision, o.report.Operator)
	o.print("%s\n", planText(plan))
	o.report.Warnings = plan.Warnings
	for _, warning := range plan.Warnings {
		fmt.Fprintf(o.p.Stderr, "warning: %s\n", cli.Printable(warning))
	}
}

func (o *applyOutput) addSteps(steps []rollout.Step) {
	for _, step := range steps {
		o.report.Steps = append(o.report.Steps, applyStep{Step: step})
	}
}

var stepTexts = map[rollout.Action]string{
	rollout.Update:  "updated node %s",
	rollout.Restart: "restarted node %s",
	rollout.Add:     "added node %s, and it has caught up",
	rollout.Move:    "moved node %s to its new address",
	rollout.Promote: "promoted node %s to a voter",
	rollout.Remove:  "removed node %s: stop it if it still runs",
}

func (o *applyOutput) step(step rollout.Step, skipped bool) {
	text := stepTexts[step.Action]
	if skipped {
		text = "node %s needs no restart"
	}

	o.report.Steps[o.done].Done = true
	o.done++
	o.print("[%d/%d] %s\n", o.done, len(o.report.Steps), fmt.Sprintf(text, step.Node))
}

func (o *applyOutput) waiting(reason string) {
	fmt.Fprintf(o.p.Stderr, "waiting: %s\n", cli.Indented(cli.Printable(reason)))
}

const restoreAdvice = `ticketing: the nodes have lost their data. They start without it when their wait is over, so jobs could run again.
  If only a mount is missing, stop the nodes and mount it. Otherwise, restore the newest backup now:
    ticketing snapshot restore FILE --bundle %[1]s
  To go on without the records instead:
    ticketing waive-grace-period no-lease-is-live --bundle %[1]s
`

// finish prints the result, and returns the error with its exit code.
func (o *applyOutput) finish(ctx context.Context, result string, problems []rollout.Problem) error {
	exit := applyExits[result]
	signal, interrupted := errors.AsType[signals.Interrupted](context.Cause(ctx))
	if interrupted && result != applyDone {
		result, problems, exit = applyInterrupted, nil, signals.ExitBase+int(signal.Signal)
	}
	o.report.Result = result
	o.report.Problems = append(o.report.Problems, problems...)

	if o.done > 0 {
		o.print("\n")
	}
	switch {
	case o.asJSON:
		if err := cli.PrintJSON(o.p.Stdout, o.report); err != nil {
			return err
		}
	case result == applyDone:
		o.print("%s\n", o.verdict())
	default:
		fmt.Fprintln(o.p.Stderr, o.verdict()+o.p.Hints.Complete(problemsText(problems)))
	}
	if result == applyDone && o.awaitsRestore {
		fmt.Fprintf(o.p.Stderr, restoreAdvice, cli.Printable(o.bundle.Dir))
	}
	if exit == exitcode.OK {
		return nil
	}
	return &cli.ExitCodeError{Code: exit}
}

// verdict returns the line that sums up the result.
func (o *applyOutput) verdict() string {
	r := &o.report
	nodes := fmt.Sprintf("all %d nodes have", len(r.Nodes))
	if len(r.Nodes) == 1 {
		nodes = "the node has"
	}
	switch {
	case r.Result == applyRefused:
		return "REFUSED: nothing was changed"
	case r.Result == applyFailed:
		return "FAILED: no node is reachable, and nothing was changed"
	case r.Result == applyInterrupted:
		return fmt.Sprintf("INTERRUPTED after %s: apply again to continue", cli.Plural(o.done, "step"))
	case r.Result == applyIncomplete && r.DryRun:
		return "dry run: nothing was changed, and the bundle can't be applied completely"
	case r.Result == applyIncomplete && o.done < len(r.Steps):
		return fmt.Sprintf("INCOMPLETE: stopped at step %d of %d", o.done+1, len(r.Steps))
	case r.Result == applyIncomplete:
		return "INCOMPLETE: the cluster doesn't match the bundle yet"
	case len(r.Steps) == 0:
		return fmt.Sprintf("up to date: %s revision %d", nodes, r.Revision.Number)
	case r.DryRun:
		return "dry run: nothing was changed"
	}
	return fmt.Sprintf("done: %s revision %d", nodes, r.Revision.Number)
}

// problemsText numbers problems as status does. Advice that the next problem repeats is printed only there.
func problemsText(problems []rollout.Problem) string {
	var b strings.Builder
	indent := strings.NewReplacer("\n", "\n   ")
	for i, problem := range problems {
		sharesAdvice := i > 0 && problems[i-1].Hint == problem.Hint
		if !sharesAdvice {
			b.WriteString("\n")
		}
		fmt.Fprintf(&b, "\n%d. %s", i+1, indent.Replace(cli.Printable(problem.Message)))

		adviceFollows := i+1 < len(problems) && problems[i+1].Hint == problem.Hint
		if !adviceFollows && problem.Hint != "" {
			fmt.Fprintf(&b, "\n   %s", indent.Replace(cli.Printable(problem.Hint)))
		}
	}
	return b.String()
}
