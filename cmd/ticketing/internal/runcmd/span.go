package runcmd

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// A wire.Trace has the trace's ID, then the span's, and then the flags.
const (
	spanAt      = 16
	flagsAt     = 24
	sampledFlag = 1
)

// traceParentPattern matches a W3C traceparent. Later versions may add fields.
var traceParentPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(?:$|-)`)
})

// exporterVariables show that the programs of an environment export traces.
var exporterVariables = []string{"OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "OTEL_TRACES_EXPORTER"}

// runSpan names the span "run" before the server records it, so that the command's own spans can be its children.
//
// Invariant: the command gets it only with the sampled flag, and only if the server is expected to export it. Otherwise,
// the command's environment stays as it is.
type runSpan struct {
	id     wire.Trace // zero if the environment has decided against it; its sampled flag asks the server to export it
	caller wire.Trace // may be zero
	state  string     // the caller's
}

func chooseSpan(p *cli.Program) (s runSpan) {
	s.caller = parseTraceParent(input.Trim(p.Getenv("TRACEPARENT")))
	hasCaller := s.caller != wire.Trace{}
	state := input.Trim(p.Getenv("TRACESTATE"))
	if hasCaller && len(state) <= wire.MaxTraceState {
		s.state = state
	}

	switch {
	case s.caller[flagsAt]&sampledFlag != 0:
		s.id = s.caller
		rand.Read(s.id[spanAt:flagsAt])
	case hasCaller, samplesForItself(p):
	default:
		rand.Read(s.id[:flagsAt])
		hasExporter := slices.ContainsFunc(exporterVariables, func(name string) bool { return p.Getenv(name) != "" })
		if hasExporter {
			s.id[flagsAt] = sampledFlag
		}
	}
	return s
}

// parseTraceParent returns zero for an invalid text.
func parseTraceParent(text string) wire.Trace {
	parts := traceParentPattern().FindStringSubmatch(text)
	isValid := parts != nil && strings.Trim(parts[1], "0") != "" && strings.Trim(parts[2], "0") != ""
	if !isValid {
		return wire.Trace{}
	}
	decoded, _ := hex.DecodeString(strings.Join(parts[1:], "")) // the pattern has checked the digits
	return wire.Trace(decoded)
}

// samplesForItself reports whether an environment wants fewer than all traces. A sampled parent would overrule that.
func samplesForItself(p *cli.Program) bool {
	value := func(name string) string { return strings.ToLower(strings.TrimSpace(p.Getenv(name))) }
	isOff := value("OTEL_SDK_DISABLED") == "true" || value("OTEL_TRACES_EXPORTER") == "none"
	sampler := value("OTEL_TRACES_SAMPLER")
	return isOff || sampler != "" && !strings.HasSuffix(sampler, "always_on")
}

// isWanted reports whether the environment alone shows that tracing is in use. A watched run can't wait for the server's word.
func (s *runSpan) isWanted() bool { return s.id[flagsAt]&sampledFlag != 0 }

// addTo adds the span to the report of a watched run.
func (s *runSpan) addTo(x *wire.Fields) { x.Span, x.Trace, x.TraceState = s.id, s.caller, s.state }

// environ returns the variable that makes the span the parent of the command's spans.
func (s *runSpan) environ() string {
	return fmt.Sprintf("TRACEPARENT=00-%x-%x-%02x", s.id[:spanAt], s.id[spanAt:flagsAt], s.id[flagsAt]|sampledFlag)
}
