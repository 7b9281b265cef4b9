package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/server/nodeconfig"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/server/webhook"
	"github.com/ticketing-io/ticketing/core/config"
)

func newWebhook(p *program) *cobra.Command {
	return group("webhook", "Test the receivers of notifications", newWebhookTest(p))
}

func newWebhookTest(p *program) *cobra.Command {
	var flags remoteFlags
	cmd := &cobra.Command{
		Use:   "test [RECEIVER]",
		Short: "Post a test message, and show the receiver's answer",
		Args:  optionalArg("RECEIVER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			loaded, err := nodeconfig.Load(config.Sources{File: flags.configFile(p), Env: p.lookupEnv})
			cfg := loaded.Config
			printWarnings(p.stderr, loaded.Warnings)
			var targets config.Targets
			if err == nil {
				targets, err = cfg.WebhookTargets()
			}
			if err != nil {
				return configFault(err, advice{"Nothing was posted.", "Correct the errors listed above."})
			}
			trials, err := chooseTrials(targets, webhook.OriginOf(&cfg), args)
			if err != nil {
				return err
			}
			return runTrials(cmd.Context(), p, trials)
		},
	}
	textVar(cmd.Flags(), &flags.config, "config", "FILE", "configuration file of the server (default "+installedConfig+")")
	return cmd
}

// trial is the test of one URL.
type trial struct {
	name, format string
	try          func(context.Context) (webhook.Answer, error)
}

// chooseTrials returns the trial with the name in args, or else those of all receivers.
func chooseTrials(targets config.Targets, origin webhook.Origin, args []string) ([]trial, error) {
	var all []trial
	for _, t := range targets.Receivers {
		try := func(ctx context.Context) (webhook.Answer, error) { return webhook.Try(ctx, t, origin) }
		all = append(all, trial{t.Name, t.Format, try})
	}
	if len(args) == 0 && len(all) > 0 {
		return all, nil
	}
	if targets.HeartbeatURL != "" {
		try := func(ctx context.Context) (webhook.Answer, error) {
			return webhook.TryHeartbeat(ctx, targets.HeartbeatURL)
		}
		all = append(all, trial{config.HeartbeatName, http.MethodGet, try})
	}
	if len(args) == 0 || len(all) == 0 {
		return nil, &fault{exitError, errors.New("the configuration has no receiver"),
			advice{"Nothing was posted.", "Set webhook.url_file, add a [[webhook.receiver]], or name another file with --config."}}
	}

	if i := slices.IndexFunc(all, func(t trial) bool { return t.name == args[0] }); i >= 0 {
		return all[i : i+1], nil
	}
	var names []string
	for _, t := range all {
		names = append(names, t.name)
	}
	return nil, &fault{exitError, fmt.Errorf("unknown receiver %q", args[0]),
		advice{"Nothing was posted.", "Use one of: " + strings.Join(names, ", ")}}
}

func runTrials(ctx context.Context, p *program, trials []trial) error {
	var failed []string
	for _, t := range trials {
		answer, err := t.try(ctx)
		result := fmt.Sprintf("accepted: HTTP status %d", answer.Status)
		if err != nil {
			result = "FAILED: " + err.Error()
		}
		text := strings.TrimSpace(fmt.Sprintf("%s (%s): %s\n%s", t.name, t.format, result, answer.Body))
		if err != nil {
			text += "\n" + answer.Advice(t.format)
			failed = append(failed, t.name)
		}
		if err := printText(p.stdout, "%s", indented(printable(text))); err != nil {
			return err
		}
	}
	if failed != nil {
		return &fault{exitError, errors.New("the test failed for: " + strings.Join(failed, ", ")),
			advice{"Notifications would not arrive there.", "Follow the advice below each answer."}}
	}
	return nil
}
