package collector

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheFilesSetOnlyWhatTheEnvironmentLacks(t *testing.T) {
	type texts = map[string]string
	const endpoint, key, protocol = "http://collector:4318", "Authorization=Basic s3cret==,team=a", "OTEL_EXPORTER_OTLP_PROTOCOL"
	generated := string(Env(endpoint))
	both := texts{EnvFile: generated, HeadersFile: key + "\r\n"}
	for name, c := range map[string]struct {
		files, environment, want texts
		fails                    bool
	}{
		"no files":       {},
		"both files":     {files: both, want: texts{endpointVariable: endpoint, headersVariable: key}},
		"under systemd":  {files: both, environment: texts{endpointVariable: endpoint}, want: texts{headersVariable: key}},
		"the host's key": {files: both, environment: texts{headersVariable: "a=b"}, want: texts{endpointVariable: endpoint}},
		"an edited file": {files: texts{EnvFile: "PATH=/tmp\n#OTEL_A=b\n" + protocol + `="grpc"`}, want: texts{protocol: "grpc"}},
		"a bare key":     {files: texts{EnvFile: generated, HeadersFile: "s3cret"}, want: texts{endpointVariable: endpoint}, fails: true},
		"an assignment":  {files: texts{HeadersFile: headersVariable + "=a=s3cret"}, want: texts{headersVariable: "a=s3cret"}},
		"turned off":     {files: texts{EnvFile: generated}, environment: texts{endpointVariable: ""}},
		"in a container": {files: texts{HeadersFile: key}, environment: texts{endpointVariable: endpoint}, want: texts{headersVariable: key}},
		"another port":   {files: both, environment: texts{endpointVariable: "http://collector:4317"}, want: texts{headersVariable: key}},
		"another host":   {files: both, environment: texts{endpointVariable: "http://other:4318"}, fails: true},
		"one for traces": {files: both, environment: texts{endpointVariable: endpoint, tracesVariable: "http://other"}, fails: true},
		"a percent sign": {files: texts{HeadersFile: "a=s3cret%"}, fails: true},
		"an escape":      {files: texts{HeadersFile: "a=b%20c"}, want: texts{headersVariable: "a=b%20c"}},
		"two lines":      {files: texts{HeadersFile: "a=s3cret\nb=c"}, want: texts{headersVariable: "a=s3cret,b=c"}},
	} {
		dir := t.TempDir()
		for file, text := range c.files {
			err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600)
			if err != nil {
				t.Fatal(err)
			}
		}
		got, err := Variables(dir, func(name string) (string, bool) {
			value, found := c.environment[name]
			return value, found
		})
		if !maps.Equal(got, c.want) || (err != nil) != c.fails {
			t.Errorf("%s: got %v and error %v, want %v", name, got, err, c.want)
		}
		if err != nil && strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: the error shows the key: %v", name, err)
		}
	}
}

func TestHeadersAsPeoplePasteThem(t *testing.T) {
	for text, want := range map[string]string{
		`x-api-key="KEY"`:                             "x-api-key=KEY",
		`"a=1", 'b=2',`:                               "a=1,b=2",
		`OTEL_EXPORTER_OTLP_TRACES_HEADERS=a=1`:       "a=1",
		`export OTEL_EXPORTER_OTLP_HEADERS="a=1,b=2"`: "a=1,b=2",
		"# production\nAuthorization: Basic dTpw==":   "Authorization=Basic dTpw==",
		"dsn=https://key@host?grpc=4317":              "dsn=https://key@host?grpc=4317",
		"OTEL_EXPORTER_OTLP_ENDPOINT=http://c\na=1":   "",
		"https://collector":                           "",
		`a=""`:                                        "",
	} {
		if got := parseHeaders(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func FuzzFilesGiveValidVariables(f *testing.F) {
	f.Add(string(Env("http://collector:4318")))
	f.Add("x-api-key=1, b=2\n")
	f.Fuzz(func(t *testing.T, text string) {
		for name, value := range parseEnv(text) {
			if !strings.HasPrefix(name, "OTEL_") || strings.ContainsAny(name+value, "\x00\n") {
				t.Errorf("got the variable %q=%q", name, value)
			}
		}
		if ValidHeaders([]byte(text)) && !strings.ContainsAny(text, "=:") || strings.ContainsAny(parseHeaders(text), "\x00\r\n") {
			t.Errorf("%q counts as a header", text)
		}
	})
}
