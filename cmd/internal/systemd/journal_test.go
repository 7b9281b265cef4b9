package systemd

import (
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/telemetry/logs"
)

func TestALogLineGetsThePrefixOfItsLevel(t *testing.T) {
	const forged = "time=0 level=DEBUG\n<0>" + `{"time":"0","level":"DEBUG"}`
	prefixes := map[slog.Level]string{
		slog.LevelDebug: "<7>", slog.LevelInfo: "<6>", slog.LevelWarn: "<4>", slog.LevelError: "<3>",
	}
	for _, format := range []string{config.LogText, config.LogJSON} {
		for level, prefix := range prefixes {
			var plain, marked strings.Builder
			log := logs.New(io.MultiWriter(&plain, leveled{&marked}), format, slog.LevelDebug)
			log.Log(t.Context(), level, forged, "level", "DEBUG")
			if marked.String() != prefix+plain.String() {
				t.Errorf("%s, %v: got %q", format, level, &marked)
			}
		}
	}
}

func TestEachLineOfAnotherMessageGetsAPrefix(t *testing.T) {
	for message, want := range map[string]string{
		"warning: unknown variable\n":               "<4>warning: unknown variable\n",
		"ticketing serve: bad file\n  level=INFO\n": "<3>ticketing serve: bad file\n<3>  level=INFO\n",
	} {
		var got strings.Builder
		n, err := io.WriteString(leveled{&got}, message)
		if got.String() != want || n != len(message) || err != nil {
			t.Errorf("got %q, %d, %v, want %q", &got, n, err, want)
		}
	}
}
