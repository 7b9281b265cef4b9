package collector

import (
	"net/url"
	"regexp"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

var (
	header = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^([\w.-]+) *[=:]([ -~]+)$`) })
	// variablePrefix matches what precedes the value in a vendor's instructions for a shell or a YAML file.
	variablePrefix = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(export +)?OTEL_EXPORTER_OTLP_(TRACES_)?HEADERS *[=:]`)
	})
)

// BaseURL returns a collector's address without the path that the exporter appends, which many vendors include.
func BaseURL(endpoint string) string {
	endpoint = input.Trim(endpoint)
	base, hasPath := strings.CutSuffix(strings.TrimRight(endpoint, "/"), "/v1/traces")
	if hasPath {
		return BaseURL(base)
	}
	return endpoint
}

// ValidHeaders reports whether a text can be the content of HeadersFile.
func ValidHeaders(text []byte) bool { return parseHeaders(string(text)) != "" }

// parseHeaders returns the value of OTEL_EXPORTER_OTLP_HEADERS, or "" if the text is invalid. Besides HeadersFormat, it accepts
// several lines, comments, quotes, "NAME: VALUE", and an assignment to that variable.
func parseHeaders(text string) string {
	var pairs []string
	for line := range strings.Lines(text) {
		line = input.Trim(line)
		if line == "" || line[0] == '#' {
			continue
		}
		line = unquoted(variablePrefix().ReplaceAllString(line, ""))
		for item := range strings.SplitSeq(strings.TrimSuffix(line, ","), ",") {
			pair := parseHeader(item)
			if pair == "" {
				return ""
			}
			pairs = append(pairs, pair)
		}
	}
	return strings.Join(pairs, ",")
}

// parseHeader returns one header as NAME=VALUE, or "" if it is invalid.
func parseHeader(text string) string {
	match := header().FindStringSubmatch(unquoted(text))
	if match == nil {
		return ""
	}
	name, value := match[1], unquoted(match[2])
	_, err := url.PathUnescape(value) // the exporter drops a header that it can't decode
	isOtherSetting := strings.HasPrefix(name, "OTEL_") || name == "http" || name == "https"
	if err != nil || value == "" || isOtherSetting {
		return ""
	}
	return name + "=" + value
}

// unquoted removes the white space and one pair of quotes around a text.
func unquoted(text string) string {
	text = input.Trim(text)
	for _, quote := range []string{`"`, "'"} {
		isQuoted := strings.HasPrefix(text, quote) && strings.HasSuffix(text, quote) && strings.Count(text, quote) == 2
		if isQuoted {
			return strings.Trim(text, quote)
		}
	}
	return text
}
