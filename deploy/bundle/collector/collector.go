// Package collector defines the files that give a node the address and the API key of an OpenTelemetry collector.
// The generator puts them beside the node's configuration file, and the server reads them when it starts.
package collector

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// EnvFile has the collector's address, as a variable that systemd can read too.
	EnvFile = "ticketing.env"
	// HeadersFile has the value of OTEL_EXPORTER_OTLP_HEADERS, which is a secret.
	HeadersFile = "otlp-headers"
	// HeadersFormat says what HeadersFile must contain.
	HeadersFormat = "write each header as NAME=VALUE, such as x-api-key=KEY; in a value, write a percent sign as %25 and a comma as %2C"

	endpointVariable = "OTEL_EXPORTER_OTLP_ENDPOINT"
	tracesVariable   = "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"
	headersVariable  = "OTEL_EXPORTER_OTLP_HEADERS"

	// maxFile is the size limit of both files, in bytes.
	maxFile = 64 << 10
)

var assignment = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(OTEL_\w+)=["']?([^\x00]*?)["']?$`)
})

// Env returns the content of EnvFile.
func Env(endpoint string) []byte {
	return []byte("# Environment variables of the service.\n" + endpointVariable + "=" + endpoint + "\n")
}

// Variables returns the OTEL_* variables that the files in a node's directory set, and that the environment lacks.
// An empty variable counts as set, because that is how a host turns off what EnvFile turns on.
// Both files are optional. If one is unusable, it returns an error together with the other file's variables.
func Variables(dir string, lookup func(name string) (string, bool)) (map[string]string, error) {
	isSet := func(name string) bool {
		_, found := lookup(name)
		return found
	}
	text, envErr := readOptional(filepath.Join(dir, EnvFile))
	variables := parseEnv(string(text))
	intended := variables[endpointVariable]
	if isSet(endpointVariable) { // systemd has read the file, which may be only for root, or the admin has chosen another collector
		clear(variables)
		envErr = nil
	}

	headers, headersErr := readHeaders(filepath.Join(dir, HeadersFile))
	switch {
	case headers == "" || isSet(headersVariable):
	case isRedirected(intended, lookup):
		headersErr = fmt.Errorf("%s is for the collector in %s, but the environment names another one: set %s there too",
			HeadersFile, EnvFile, headersVariable)
	default:
		variables[headersVariable] = headers
	}
	maps.DeleteFunc(variables, func(name, _ string) bool { return isSet(name) })
	return variables, errors.Join(envErr, headersErr)
}

// isRedirected reports whether the environment sends the traces to another host than that of the intended URL, which may be "".
func isRedirected(intended string, lookup func(name string) (string, bool)) bool {
	forTraces, _ := lookup(tracesVariable)
	forAll, _ := lookup(endpointVariable)
	return intended != "" && hostOf(cmp.Or(forTraces, forAll, intended)) != hostOf(intended)
}

func hostOf(endpoint string) string {
	u, err := url.Parse(endpoint)
	if err != nil {
		return endpoint
	}
	return u.Hostname()
}

// parseEnv returns the OTEL_* variables of an EnvFile, and skips all other lines.
func parseEnv(text string) map[string]string {
	variables := map[string]string{}
	for line := range strings.Lines(text) {
		match := assignment().FindStringSubmatch(strings.TrimSpace(line))
		if match != nil {
			variables[match[1]] = match[2]
		}
	}
	return variables
}

func readHeaders(file string) (string, error) {
	text, err := readOptional(file)
	if err != nil || len(text) == 0 {
		return "", err
	}
	headers := parseHeaders(string(text))
	if headers == "" {
		return "", fmt.Errorf("%s is invalid: %s", file, HeadersFormat)
	}
	return headers, nil
}

func readOptional(file string) ([]byte, error) {
	text, err := input.ReadText(file, maxFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}
