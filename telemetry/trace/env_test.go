package trace

import (
	"strings"
	"testing"
)

func TestReadSettings(t *testing.T) {
	const otlp = "OTEL_EXPORTER_OTLP_ENDPOINT=http://collector:4318"
	for _, c := range []struct {
		name, env string
		disabled  bool
		sample    float64
		protocol  string
		console   bool
		fault     string
	}{
		{name: "nothing is set", sample: 0.25},
		{name: "disabled", env: "OTEL_SDK_DISABLED=TRUE", disabled: true, sample: 0.25},
		{name: "not disabled", env: "OTEL_SDK_DISABLED=false", sample: 0.25},
		{name: "an invalid boolean", env: "OTEL_SDK_DISABLED=1", sample: 0.25, fault: "OTEL_SDK_DISABLED"},
		{name: "always", env: "OTEL_TRACES_SAMPLER=always_on", sample: 1},
		{name: "never", env: "OTEL_TRACES_SAMPLER=parentbased_always_off", sample: 0},
		{name: "a ratio", env: "OTEL_TRACES_SAMPLER=parentbased_traceidratio OTEL_TRACES_SAMPLER_ARG=0.5", sample: 0.5},
		{name: "a ratio without a number", env: "OTEL_TRACES_SAMPLER=traceidratio", sample: 1},
		{name: "a ratio above 1", env: "OTEL_TRACES_SAMPLER=traceidratio OTEL_TRACES_SAMPLER_ARG=2", sample: 1, fault: "OTEL_TRACES_SAMPLER_ARG"},
		{name: "an invalid ratio", env: "OTEL_TRACES_SAMPLER=traceidratio OTEL_TRACES_SAMPLER_ARG=NaN", sample: 1, fault: "OTEL_TRACES_SAMPLER_ARG"},
		{name: "another sampler", env: "OTEL_TRACES_SAMPLER=jaeger_remote", sample: 0.25, fault: "OTEL_TRACES_SAMPLER"},
		{name: "a collector", env: otlp, sample: 0.25, protocol: ProtocolHTTP},
		{name: "a collector for traces", env: "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=http://collector:4317 OTEL_EXPORTER_OTLP_TRACES_PROTOCOL=grpc", sample: 0.25, protocol: ProtocolGRPC},
		{name: "the default collector", env: "OTEL_TRACES_EXPORTER=otlp OTEL_EXPORTER_OTLP_PROTOCOL=grpc", sample: 0.25, protocol: ProtocolGRPC},
		{name: "no exporter", env: otlp + " OTEL_TRACES_EXPORTER=none", sample: 0.25},
		{name: "the standard output", env: "OTEL_TRACES_EXPORTER=console", sample: 0.25, console: true},
		{name: "both", env: "OTEL_TRACES_EXPORTER=console,otlp", sample: 0.25, protocol: ProtocolHTTP, console: true},
		{name: "another exporter", env: otlp + " OTEL_TRACES_EXPORTER=zipkin", sample: 0.25, protocol: ProtocolHTTP, fault: "OTEL_TRACES_EXPORTER"},
		{name: "another exporter beside the standard output", env: otlp + " OTEL_TRACES_EXPORTER=console,zipkin", sample: 0.25, console: true, fault: "OTEL_TRACES_EXPORTER"},
		{name: "another protocol", env: otlp + " OTEL_EXPORTER_OTLP_PROTOCOL=thrift", sample: 0.25, protocol: ProtocolHTTP, fault: "OTEL_EXPORTER_OTLP_PROTOCOL"},
		{name: "JSON", env: otlp + " OTEL_EXPORTER_OTLP_PROTOCOL=http/json", sample: 0.25, protocol: ProtocolJSON},
		{name: "always_off exports nothing", env: otlp + " OTEL_TRACES_EXPORTER=console,otlp OTEL_TRACES_SAMPLER=always_off"},
		{name: "the propagators of other programs", env: "OTEL_PROPAGATORS=b3", sample: 0.25},
		{name: "no delay and no timeout", env: "OTEL_BSP_SCHEDULE_DELAY=0 OTEL_BSP_EXPORT_TIMEOUT=0", sample: 0.25},
		{name: "no queue", env: "OTEL_BSP_MAX_QUEUE_SIZE=0", sample: 0.25, fault: "OTEL_BSP_MAX_QUEUE_SIZE"},
		{name: "scraped metrics", env: "OTEL_METRICS_EXPORTER=prometheus OTEL_LOGS_EXPORTER=none", sample: 0.25},
		{name: "pushed metrics", env: "OTEL_METRICS_EXPORTER=otlp", sample: 0.25, fault: "OTEL_METRICS_EXPORTER"},
		{name: "pushed logs", env: "OTEL_LOGS_EXPORTER=console,otlp", sample: 0.25, fault: "OTEL_LOGS_EXPORTER"},
	} {
		t.Run(c.name, func(t *testing.T) {
			env := make(map[string]string)
			for pair := range strings.FieldsSeq(c.env) {
				name, value, _ := strings.Cut(pair, "=")
				env[name] = value
			}
			s, err := ReadSettings(func(name string) (string, bool) { v, ok := env[name]; return v, ok }, 0.25)
			if s.Disabled != c.disabled || s.Sample != c.sample || s.Protocol != c.protocol || s.Console != c.console {
				t.Errorf("unexpected settings: %+v", s)
			}
			if (err == nil) != (c.fault == "") || err != nil && !strings.HasPrefix(err.Error(), c.fault+": ") {
				t.Errorf("got error %v, want one that names %q", err, c.fault)
			}
		})
	}
}
