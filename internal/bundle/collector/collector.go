// Package collector defines the files that give a node the address and the API key of an OpenTelemetry collector.
// The generator puts them beside the node's configuration file, and the server reads them when it starts.
//
// They aren't settings, because an earlier version must still start after a rollback, and it rejects unknown settings.
package collector

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/lazy"
)

const (
	// EnvFile has the collector's address, as a variable that systemd can read too.
	EnvFile = "ticketing.env"
	// HeadersFile has the value of OTEL_EXPORTER_OTLP_HEADERS, which is a secret.
	HeadersFile = "otlp-headers"
	// HeadersFormat says what HeadersFile must contain.
	HeadersFormat = "write one line of NAME=VALUE pairs with commas between them, such as x-api-key=KEY"

	endpointVariable = "OTEL_EXPORTER_OTLP_ENDPOINT"
	headersVariable  = "OTEL_EXPORTER_OTLP_HEADERS"

	// maxFile is the size limit of both files, in bytes.
	maxFile = 64 << 10
)

var (
	header     = lazy.MustCompile(`^ *[\w.-]+ *=[ -~]+$`)
	assignment = lazy.MustCompile(`^(OTEL_\w+)=["']?([^\x00]*?)["']?$`)
)

// Env returns the content of EnvFile.
func Env(endpoint string) []byte {
	return []byte("# Environment variables of the service.\n" + endpointVariable + "=" + endpoint + "\n")
}

// ValidHeaders reports whether a text follows HeadersFormat.
func ValidHeaders(text []byte) bool {
	value := input.Trim(string(text))
	for pair := range strings.SplitSeq(value, ",") {
		if !header.MatchString(pair) {
			return false
		}
	}
	hasVariableName := strings.HasPrefix(value, headersVariable) // pasted from a vendor's instructions
	return !hasVariableName
}

// Variables returns the OTEL_* variables that the files in a node's directory set, and that the environment lacks.
// Both files are optional. If one is unusable, it returns an error together with the other file's variables.
func Variables(dir string, getenv func(name string) string) (map[string]string, error) {
	variables := map[string]string{}
	var envErr error
	if getenv(endpointVariable) == "" { // otherwise systemd has read the file, or the admin has chosen another collector
		var text []byte
		text, envErr = readOptional(filepath.Join(dir, EnvFile))
		variables = parseEnv(string(text))
	}
	headers, headersErr := readHeaders(filepath.Join(dir, HeadersFile))
	if headers != "" {
		variables[headersVariable] = headers
	}
	for name := range variables {
		if getenv(name) != "" {
			delete(variables, name)
		}
	}
	return variables, errors.Join(envErr, headersErr)
}

// parseEnv returns the OTEL_* variables of an EnvFile, and skips all other lines.
func parseEnv(text string) map[string]string {
	variables := map[string]string{}
	for line := range strings.Lines(text) {
		match := assignment.FindStringSubmatch(strings.TrimSpace(line))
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
	if !ValidHeaders(text) {
		return "", fmt.Errorf("%s is invalid: %s", file, HeadersFormat)
	}
	return input.Trim(string(text)), nil
}

func readOptional(file string) ([]byte, error) {
	text, err := input.ReadText(file, maxFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}
