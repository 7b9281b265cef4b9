package servecmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/notify"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/settings"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

// receiverTests is the answer of the action test-receiver.
type receiverTests struct {
	Node    string                  `json:"node"` // empty unless a cluster's node has sent them
	Results []apitypes.ReceiverTest `json:"results"`
}

func newWebhook(p *cli.Program) *cobra.Command {
	return cli.Group("webhook", "Send a test notification", newWebhookTest(p))
}

func newWebhookTest(p *cli.Program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "test [RECEIVER]",
		Short: "Send a test notification, and show each receiver's answer",
		Args:  cli.OptionalArg("RECEIVER"),
	}
	var flags admincli.Flags
	flags.Add(cmd)
	cli.MarkAsAdmin(cmd)
	reason := admincli.ReasonFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if slices.Contains(args, "") { // an unset variable must not alert everybody
			return cli.UsageFault(cmd, errors.New("RECEIVER must not be empty"))
		}
		name := strings.Join(args, "")

		// On a server's machine, TICKETING_ADMIN alone doesn't count, because scripts rely on a test that needs no running server.
		namesServer := slices.ContainsFunc([]string{"bundle", "admin", "node"}, cmd.Flags().Changed)
		isLocal := !namesServer && (flags.OnThisMachine(p) || flags.ConfigFile(p) != "")
		var tests receiverTests
		if isLocal {
			tests.Results, err = testFromHere(cmd.Context(), p, flags.ConfigFile(p), name)
		} else {
			tests, err = testThroughServer(cmd, p, &flags, name, reason())
		}
		if err != nil {
			return err
		}
		return printTests(p, tests)
	}
	return cmd
}

// testFromHere sends the tests itself, with the settings in a server's configuration file.
func testFromHere(ctx context.Context, p *cli.Program, file, name string) ([]apitypes.ReceiverTest, error) {
	loaded, err := nodeconfig.Load(config.Sources{File: file, Env: p.LookupEnv})
	cli.PrintWarnings(p.Stderr, loaded.Warnings)
	var targets config.Targets
	if err == nil {
		targets, err = loaded.Config.WebhookTargets()
	}
	if err != nil {
		return nil, settings.Fault(err, cli.Advice{Means: "Nothing was posted.", Todo: "Correct the errors listed above."})
	}
	results, err := notify.Try(ctx, loaded.Outbound, notify.Settings{Targets: targets, Origin: notify.OriginOf(&loaded.Config)}, name)
	if problem, ok := errors.AsType[*answer.Problem](err); ok {
		return nil, cli.NewFault(exitcode.Error, errors.New(problem.Message), "Nothing was posted.",
			problem.Hint+"\nTo test another server, use --config, --bundle or --admin.")
	}
	return results, err
}

// testThroughServer asks a running server to send the tests.
func testThroughServer(cmd *cobra.Command, p *cli.Program, flags *admincli.Flags, name, reason string) (tests receiverTests, err error) {
	remote, err := flags.Connect(cmd, p)
	if err != nil {
		return tests, err
	}
	if remote.Close != nil {
		defer remote.Close()
	}
	fields := admincli.Fields{"reason": reason}
	if name != "" {
		fields["receiver"] = name
	}
	body, _ := json.Marshal(fields) // strings can't fail
	request := &adminclient.Request{
		Path: "/actions/test-receiver", Body: body, Change: true, Timeout: apitypes.ReceiverTestTime + adminclient.RequestTimeout,
		Query: admincli.LocalQuery,
	}
	err = remote.Ask(cmd.Context(), request, adminclient.Decode(&tests))
	return tests, remote.Fault(cmd.Context(), err)
}

func printTests(p *cli.Program, tests receiverTests) error {
	var lines, failed []string
	if tests.Node != "" {
		lines = append(lines, "sent by node "+cli.Printable(tests.Node))
	}
	for _, t := range tests.Results {
		lines = append(lines, cli.Indented(cli.Printable(testText(t))))
		if t.Error != "" {
			failed = append(failed, t.Receiver)
		}
	}
	if err := cli.PrintText(p.Stdout, "%s", strings.Join(lines, "\n")); err != nil {
		return err
	}
	if failed != nil {
		return cli.NewFault(exitcode.Error, errors.New("the test failed for: "+strings.Join(failed, ", ")),
			"Notifications would not arrive there.", "Follow the advice below each answer.")
	}
	return nil
}

func testText(t apitypes.ReceiverTest) string {
	protocol := "HTTP"
	if t.Format == config.FormatEmail {
		protocol = "SMTP"
	}
	result := fmt.Sprintf("accepted: %s status %d", protocol, t.Status)
	if t.Error != "" {
		result = "FAILED: " + t.Error
	}
	text := strings.TrimSpace(fmt.Sprintf("%s (%s): %s\n%s", t.Receiver, t.Format, result, t.Answer))
	return strings.TrimSpace(text + "\n" + t.Advice)
}
