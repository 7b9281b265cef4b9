package config

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/legacy"
)

func TestClientTokensWithoutPrefixRequireAuthentication(t *testing.T) {
	const secret = "0123456789abcdef0123"
	c, warnings, err := Load(Sources{Env: env("CLIENT_TOKENS", secret, "LISTEN", ":5225")})
	if err != nil || len(c.ClientTokens) != 1 || string(c.ClientTokens[0].Secret()) != secret {
		t.Fatalf("tokens %v, error %v", c.ClientTokens, err)
	}
	const want = "deprecated names: replace LISTEN with TICKETING_LISTEN, CLIENT_TOKENS with TICKETING_CLIENT_TOKENS; if both are set, the new name wins"
	if warnings.String() != want {
		t.Errorf("warnings: %s", warnings)
	}
}

func TestOldVariablesSetTheSameAsNewOnes(t *testing.T) {
	samples := map[string]string{"": "true", "LEVEL": "warn", "FORMAT": "json", "DURATION": "2s", "N": "99", "FRACTION": "0.5"}
	keys := Keys()
	for _, a := range legacy.Variables {
		i := slices.IndexFunc(keys, func(k Key) bool { return k.Env == a.New })
		value, ok := samples[keys[i].Value]
		if !ok {
			value = "a=b=c"
		}
		old, _, _ := Load(Sources{Env: env(a.Old, value)})
		current, _, _ := Load(Sources{Env: env(a.New, value)})
		got := old.Settings()[i]
		if got.Value != current.Settings()[i].Value || got.Value == keys[i].Default || got.Source != "environment "+a.Old {
			t.Errorf("%s=%s gives %+v", a.Old, value, got)
		}
	}
}

func TestPrecedenceOfOldNames(t *testing.T) {
	for name, from := range map[string]Sources{
		"old key":                   {Data: []byte(`trace.slow = "3s"`)},
		"new key over old key":      {Data: []byte("[trace]\nslow_threshold = '3s'\nslow = 'bad'")},
		"old variable over file":    {Data: []byte(`trace.slow_threshold = "2s"`), Env: env("TRACE_SLOW", "3s")},
		"new variable over old one": {Env: env("TRACE_SLOW", "bad", "TICKETING_TRACE_SLOW_THRESHOLD", "3s")},
		"old flag over variable":    {Env: env("TRACE_SLOW", "2s"), Flags: map[string]string{"trace-slow": "3s"}},
		"new flag over old one":     {Flags: map[string]string{"trace-slow": "bad", "trace-slow-threshold": "3s"}},
		"flag over old variable":    {Env: env("TRACE_SLOW", "2s"), Flags: map[string]string{"trace-slow-threshold": "3s"}},
	} {
		c, warnings, err := Load(from)
		if err != nil || c.Trace.Slow != 3*time.Second || len(warnings) != 1 {
			t.Errorf("%s: %v, warnings %v, error %v", name, c.Trace.Slow, warnings, err)
		}
	}
}

func TestInvalidValuesOfOldNamesAreReportedWhereTheyAreSet(t *testing.T) {
	_, _, err := Load(Sources{File: "a.toml", Data: []byte("[trace]\nsample = 2"), Env: env("TLS_CERT", "cert.pem")})
	for _, want := range []string{"a.toml:2: trace.sample_ratio", "environment TLS_CERT: tls.cert"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}

func TestLogVariablesOfOtherProgramsDoNotStopTheServer(t *testing.T) {
	c, warnings, err := Load(Sources{Env: env("LOG_LEVEL", "trace", "LOG_FORMAT", "pretty")})
	if err != nil || c.LogLevel != slog.LevelInfo || c.LogFormat != LogText || len(warnings) != 2 {
		t.Errorf("%v and %v, warnings %v, error %v", c.LogLevel, c.LogFormat, warnings, err)
	}
}
