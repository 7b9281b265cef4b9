//go:build e2e

package deploycmd

import (
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// printedCommand matches the command at the end of the first line of a printed step.
var printedCommand = regexp.MustCompile(`(?m)^  \d+\. .*?: (ticketing .*)$`)

// printedCommands runs a generate command, and returns the commands in its steps, for the client billing on the host web.
// The installers leave out the program, which is slow to pack.
func (h *hosts) printedCommands(generate string) (commands []string) {
	h.t.Helper()
	out := h.run(generate)
	h.t.Logf("\n$ %s\n%s", generate, out)
	fill := strings.NewReplacer("NAME", "billing", "HOST", "web", " | ssh", " --no-program | ssh")
	for _, match := range printedCommand.FindAllStringSubmatch(out, -1) {
		commands = append(commands, fill.Replace(match[1]))
	}
	return commands
}

// wantInGuide fails the test unless a section of the guide has the commands, in this order.
func wantInGuide(t *testing.T, heading string, commands []string) {
	t.Helper()
	names := strings.NewReplacer("web1.example.com", "web", ".example.com", "", "billing/", "job", "--client app", "--client billing")
	rest := names.Replace(clitest.SectionOf(clitest.Document(t, operateGuide), "## "+heading+"\n"))
	for _, command := range commands {
		_, after, found := strings.Cut(rest, strings.Replace(command, " --no-program", "", 1))
		if !found {
			t.Fatalf("%s: %q is missing, or out of order", heading, command)
		}
		rest = after
	}
}

// Follows the printed steps of the changes that could shut out a client. A job keeps its lock, and new runs succeed after each step.
func TestThePrintedStepsEndNoJob(t *testing.T) {
	t.Parallel()
	h := newHosts(t, "a", "b", "c", "web")
	h.installProgram()
	const (
		asApp     = "ssh root@web TICKETING_CLIENT_FILE=/etc/ticketing-client/app.json ticketing"
		asBilling = "ssh root@web TICKETING_CLIENT_FILE=/etc/ticketing-client/billing.json ticketing"
		dryRun    = "ticketing apply locks --dry-run"
	)
	follow := func(commands []string, client string) {
		t.Helper()
		for _, command := range commands {
			h.exits(0, command)
			h.run(client + " run job-2 -- true")
		}
	}
	h.run(`for host in a b c web; do scp /usr/local/bin/ticketing root@$host:/usr/local/bin/ticketing; done
		ticketing generate init locks --host a --target systemd
		ticketing generate installer locks a --no-program | ssh root@a sh
		ticketing generate installer locks --client app --no-program | ssh root@web sh`)
	h.await("ticketing apply locks", "up to date")
	h.run(asApp + " run job-daily --once-per day -- true")
	finishJob := h.startJob(asApp)

	t.Log("a team leaves the shared token")
	steps := h.printedCommands("ticketing generate add-client locks billing --prefix job")
	h.exits(0, dryRun, `SHUTS OUT by namespace: "job" no longer allows the token app`, ", with the token app\n", "job-daily  on web, if it has the token app")
	wantInGuide(t, "Add a team beside running jobs", steps)
	last := len(steps) - 1
	follow(steps[:last], asApp)
	h.exits(exitcode.Refused, steps[last], "would shut out the holder of job,")
	finishJob("a")
	finishJob = h.startJob(asBilling)
	follow([]string{"ticketing apply locks"}, asBilling)
	h.exits(124, asApp+" run job-2 -- true")

	t.Log("clients need certificates")
	h.run(`sed -i '/^\[client_tls\]/d; /^mode =/d' locks/cluster.toml; printf '[client_tls]\nclient_certificates = true\n' >> locks/cluster.toml`)
	steps = h.printedCommands("ticketing generate render locks")
	h.exits(0, dryRun, "SHUTS OUT by certificate: clients need a certificate", ", with the token billing\n")
	follow(steps, asBilling)

	t.Log("one node grows to three, and the first one leaves")
	h.run("ticketing generate add-node locks --id b --host b")
	steps = h.printedCommands("ticketing generate add-node locks --id c --host c")
	wantInGuide(t, "Grow from one node to three", steps)
	h.run("for id in b a; do ticketing generate installer locks $id --no-program | ssh root@$id sh; done")
	follow(steps, asBilling)
	steps = h.printedCommands("ticketing generate remove-node locks a --confirm-members")
	h.exits(0, dryRun, "SHUTS OUT by address: the cluster stops serving at a:5225", ", with the token billing\n")
	follow(steps[:1], asBilling)
	h.powerOff("a")
	follow(steps[1:], asBilling)
	finishJob("b")
}

func TestOnlyTheCommandApplyShutsOutAHolder(t *testing.T) {
	t.Parallel()
	h := newHosts(t, "a")
	h.installProgram()
	h.run(`scp /usr/local/bin/ticketing root@a:/usr/local/bin/ticketing
		ticketing generate init locks --host a --target systemd
		ticketing generate installer locks a --no-program | ssh root@a sh`)
	h.await("ticketing apply locks", "up to date")
	h.startJob("TICKETING_CLIENT_FILE=locks/clients/app/client.json ticketing")

	const named = ", with the token app\n"
	h.run("ticketing generate add-client locks app --prefix jo --apply")
	h.exits(exitcode.Refused, "ticketing generate remove-client locks app --prefix jo --apply", named,
		"would shut out the holder of job,", "add-client locks app --prefix jo --apply")
	h.run("ticketing generate add-client locks app --prefix jo")
	h.exits(exitcode.Refused, "ticketing generate add-client locks billing --prefix job --apply", named,
		"would shut out the holder of job,", "ticketing apply locks")
	h.exits(0, "ticketing apply locks", named, "updated node a")
}
