package trace

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"go.opentelemetry.io/otel/propagation"
)

// Settings has the values of the standard OTEL_* variables that the exporters don't read
// themselves: https://opentelemetry.io/docs/specs/otel/configuration/sdk-environment-variables/
type Settings struct {
	// Disabled turns off tracing (OTEL_SDK_DISABLED).
	Disabled bool
	// Sample is the ratio of acquires that are recorded (OTEL_TRACES_SAMPLER,
	// OTEL_TRACES_SAMPLER_ARG).
	Sample float64
	// Callers says how requests with a trace context are sampled (OTEL_TRACES_SAMPLER).
	Callers Callers
	// Protocol is one of the OTLP protocols, or "" for no exporter (OTEL_TRACES_EXPORTER,
	// OTEL_EXPORTER_OTLP_PROTOCOL).
	Protocol string
	// Console writes traces to standard output (OTEL_TRACES_EXPORTER).
	Console bool
	// Batches configures the exporter's queue (OTEL_BSP_*).
	Batches BatchSettings
	// Propagators is always W3C Trace Context, the only format that requests can carry.
	Propagators propagation.TextMapPropagator
}

// BatchSettings configures how spans are batched and exported.
type BatchSettings struct {
	Delay   time.Duration // longest time that a span waits for its batch (OTEL_BSP_SCHEDULE_DELAY)
	Timeout time.Duration // for the export of one batch; 0 for no limit (OTEL_BSP_EXPORT_TIMEOUT)
	Queue   int           // maximum number of queued spans; more are dropped (OTEL_BSP_MAX_QUEUE_SIZE)
	Batch   int           // number of spans at which a batch is sent at once (OTEL_BSP_MAX_EXPORT_BATCH_SIZE)
}

// DefaultBatches returns the defaults of the OpenTelemetry specification, with a larger queue. A
// full queue takes about 11 MB. It suffices for a server that traces all of 100,000
// acquires per second.
func DefaultBatches() BatchSettings {
	return BatchSettings{Delay: 5 * time.Second, Timeout: 30 * time.Second, Queue: 16384, Batch: 512}
}

// batchNumberMax bounds the sizes in OTEL_BSP_*. A million spans take about 700 MB.
const batchNumberMax = 1_000_000

// OTLP protocols.
const (
	ProtocolGRPC = "grpc"
	ProtocolHTTP = "http/protobuf"
	ProtocolJSON = "http/json"
)

// ReadSettings reads the environment with lookup. The sample ratio of the configuration is used if
// the environment has none. The error names every variable with an invalid value. Settings then
// contains its default.
func ReadSettings(lookup func(string) (string, bool), sample float64) (Settings, error) {
	env := func(name string) string {
		v, _ := lookup(name)
		return strings.TrimSpace(v)
	}
	s := Settings{Sample: sample, Propagators: propagation.TraceContext{}}
	var errs []error
	var err error
	switch v := strings.ToLower(env("OTEL_SDK_DISABLED")); v {
	case "true":
		s.Disabled = true
	case "", "false":
	default:
		errs = append(errs, fmt.Errorf("OTEL_SDK_DISABLED: invalid value %q: must be true or false", v))
	}
	if s.Sample, err = sampler(env("OTEL_TRACES_SAMPLER"), env("OTEL_TRACES_SAMPLER_ARG"), sample); err != nil {
		errs = append(errs, err)
	}
	if s.Console, s.Protocol, err = exporter(env); err != nil {
		errs = append(errs, err)
	}
	switch strings.ToLower(env("OTEL_TRACES_SAMPLER")) {
	case "always_off":
		// A ratio of 0 would still export slow acquires. The web console keeps showing those.
		s.Console, s.Protocol, s.Callers = false, "", IgnoreCallers
	case "always_on", "traceidratio":
		s.Callers = IgnoreCallers
	case "parentbased_always_off":
		s.Callers = OnlyCallers
	}
	if s.Batches, err = batches(env); err != nil {
		errs = append(errs, err)
	}
	errs = append(errs,
		checkOtherSignal(env, "OTEL_METRICS_EXPORTER", "prometheus", "let your collector scrape /metrics on the console's port"),
		checkOtherSignal(env, "OTEL_LOGS_EXPORTER", "console", "let your collector read the server's standard error"))
	return s, errors.Join(errs...)
}

// sampler returns the sample ratio.
func sampler(name, arg string, configured float64) (float64, error) {
	switch strings.TrimPrefix(strings.ToLower(name), "parentbased_") {
	case "":
		return configured, nil
	case "always_on":
		return 1, nil
	case "always_off":
		return 0, nil
	case "traceidratio":
		if arg == "" {
			return 1, nil
		}
		part, err := strconv.ParseFloat(arg, 64)
		if err != nil || !(part >= 0 && part <= 1) {
			return 1, fmt.Errorf("OTEL_TRACES_SAMPLER_ARG: invalid value %q: must be a number from 0 to 1", arg) // the default
		}
		return part, nil
	}
	return configured, fmt.Errorf("OTEL_TRACES_SAMPLER: unknown value %q: use always_on, always_off or traceidratio, with or without the prefix parentbased_", name)
}

// exporter returns how traces are exported. By default there is no exporter, because most machines
// have no collector. The specification would export to a local one.
func exporter(env func(string) string) (console bool, protocol string, err error) {
	first := func(names ...string) (name, value string) {
		for _, name = range names {
			if value = env(name); value != "" {
				return name, value
			}
		}
		return name, ""
	}
	var errs []error
	otlp, named := false, false
	for name := range strings.SplitSeq(strings.ToLower(env("OTEL_TRACES_EXPORTER")), ",") {
		switch name = strings.TrimSpace(name); name {
		case "":
			continue
		case "none":
		case "otlp":
			otlp = true
		case "console":
			console = true
		default:
			errs = append(errs, fmt.Errorf("OTEL_TRACES_EXPORTER: unknown value %q: use otlp, console or none", name))
			continue
		}
		named = true
	}
	if !named {
		_, endpoint := first("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "OTEL_EXPORTER_OTLP_ENDPOINT")
		otlp = endpoint != ""
	}
	if !otlp {
		return console, "", errors.Join(errs...)
	}
	protocol = ProtocolHTTP
	switch name, p := first("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", "OTEL_EXPORTER_OTLP_PROTOCOL"); strings.ToLower(p) {
	case "", ProtocolHTTP:
	case ProtocolGRPC, ProtocolJSON:
		protocol = strings.ToLower(p)
	default:
		errs = append(errs, fmt.Errorf("%s: unknown value %q: use grpc, http/protobuf or http/json", name, p))
	}
	return console, protocol, errors.Join(errs...)
}

func batches(env func(string) string) (BatchSettings, error) {
	b := DefaultBatches()
	var errs []error
	read := func(name string, least, most int, set func(int)) {
		text := env(name)
		if text == "" {
			return
		}
		if n, err := strconv.Atoi(text); err == nil && n >= least && n <= most {
			set(n)
		} else {
			errs = append(errs, fmt.Errorf("%s: invalid value %q: must be a number from %d to %d", name, text, least, most))
		}
	}
	read("OTEL_BSP_SCHEDULE_DELAY", 0, math.MaxInt32, func(n int) { b.Delay = time.Duration(max(n, 1)) * time.Millisecond }) // the SDK spins at 0
	read("OTEL_BSP_EXPORT_TIMEOUT", 0, math.MaxInt32, func(n int) { b.Timeout = time.Duration(n) * time.Millisecond })
	read("OTEL_BSP_MAX_QUEUE_SIZE", 1, batchNumberMax, func(n int) { b.Queue = n })
	read("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", 1, batchNumberMax, func(n int) { b.Batch = n })
	b.Batch = min(b.Batch, b.Queue)
	return b, errors.Join(errs...)
}

// checkOtherSignal returns an error if a variable asks for an exporter of metrics or logs that the server doesn't have.
func checkOtherSignal(env func(string) string, name, supported, advice string) error {
	for value := range strings.SplitSeq(strings.ToLower(env(name)), ",") {
		value = strings.TrimSpace(value)
		switch value {
		case "", "none", supported:
		default:
			return fmt.Errorf("%s: unsupported value %q: %s", name, value, advice)
		}
	}
	return nil
}
