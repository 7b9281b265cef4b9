package runcmd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/wire"
)

func TestTheEnvironmentDecidesWhetherARunAsksForItsSpan(t *testing.T) {
	const (
		caller   = "TRACEPARENT=00-0102030405060708090a0b0c0d0e0f10-1112131415161718-"
		exporter = "OTEL_EXPORTER_OTLP_ENDPOINT=http://collector.example.com:4318"
	)
	for env, want := range map[string]string{
		"":                   "offered",
		"TRACEPARENT=broken": "offered",
		exporter:             "wanted",
		exporter + " OTEL_TRACES_SAMPLER=parentbased_always_on":    "wanted",
		exporter + " OTEL_TRACES_SAMPLER=parentbased_traceidratio": "none",
		exporter + " OTEL_SDK_DISABLED=TRUE":                       "none",
		"OTEL_TRACES_EXPORTER=none":                                "none",
		caller + "01":                                              "wanted",
		caller + "00 " + exporter:                                  "none",
	} {
		s := chooseSpan(clitest.NewProgram(strings.Fields(env)...))
		got := "offered"
		switch {
		case s.id == wire.Trace{}:
			got = "none"
		case s.isWanted():
			got = "wanted"
		}
		if got != want {
			t.Errorf("%q: the span is %s, want %s", env, got, want)
		}
	}
}

func FuzzTraceParent(f *testing.F) {
	f.Add("00-0102030405060708090a0b0c0d0e0f10-1112131415161718-01")
	f.Add("00-00000000000000000000000000000000-1112131415161718-01")
	f.Fuzz(func(t *testing.T, text string) {
		got := parseTraceParent(text)
		hasItsIDs := strings.Contains(text, fmt.Sprintf("-%x-%x-", got[:spanAt], got[spanAt:flagsAt]))
		if got != (wire.Trace{}) && !hasItsIDs {
			t.Errorf("%q: got %x", text, got)
		}
	})
}
