package inspectcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/internal/support"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

// running returns the settings of the running server.
func (s *supportSource) running(ctx context.Context) ([]apitypes.Setting, error) {
	var answer struct {
		Settings []apitypes.Setting `json:"settings"`
	}
	err := s.get(ctx, "/config", admincli.LocalQuery, &answer)
	return answer.Settings, err
}

func (s *supportSource) runningConfig(ctx context.Context, to io.Writer) error {
	settings, err := s.running(ctx)
	if err != nil {
		return err
	}
	return writeSettings(to, settings)
}

func (s *supportSource) configFile(_ context.Context, to io.Writer) error {
	if !s.here {
		return errors.New("only available on the server's own machine")
	}
	if s.file == "" {
		return errors.New("no configuration file is known: to include one, use --config")
	}
	fmt.Fprintf(to, "%s, without the environment variables of the service\n\n", s.file)
	loaded, err := nodeconfig.Load(config.Sources{File: s.file, Env: s.env})
	cfg, warnings := loaded.Config, loaded.Warnings
	if err != nil {
		fmt.Fprintf(to, "ERRORS\n%v\n\n", err)
	}
	if len(warnings) > 0 {
		fmt.Fprintf(to, "WARNINGS\n%v\n\n", warnings)
	}
	var settings []apitypes.Setting
	for _, one := range cfg.Settings() {
		settings = append(settings, apitypes.Setting(one))
	}
	return writeSettings(to, settings)
}

func writeSettings(to io.Writer, settings []apitypes.Setting) error {
	t := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	for _, one := range settings {
		fmt.Fprintf(t, "%s\t%s\t%s\n", one.Key, cmp.Or(one.Value, "-"), one.Source)
	}
	return t.Flush()
}

// dataDir returns the data directory in the configuration file, or else that of the running server, which flags
// or variables can set. It is empty if the server has none.
func (s *supportSource) dataDir(ctx context.Context) string {
	if dir := support.DataDir(&s.config); dir != "" {
		return dir
	}
	settings, err := s.running(ctx)
	if err != nil {
		return "" // config-running.txt has the reason
	}
	i := slices.IndexFunc(settings, func(one apitypes.Setting) bool {
		return (one.Key == "data_dir" || one.Key == "cluster.data_dir") && one.Value != ""
	})
	if i < 0 {
		return ""
	}
	return settings[i].Value
}
