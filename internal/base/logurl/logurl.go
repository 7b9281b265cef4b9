// Package logurl validates and fills in the URL template of the setting admin.log_url, which links each job run to its output in
// the user's own logging system.
package logurl

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// maxTemplate is the longest template in bytes.
const maxTemplate = 2048

// Margin widens the time range, because the clocks of the server and of the log differ.
const Margin = 5 * time.Second

// Run has the values of the placeholders.
type Run struct {
	Key, Token, Client, Host, TraceID string
	Start, End                        time.Time
}

// placeholder doesn't match other braces, such as those of a query in JSON. An address that was copied from a browser
// has them percent-encoded, and twice so if it contains another address.
var placeholder = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)(\{|%7B|%257B)([a-z_]+)(?:\}|%7D|%257D)`)
})

// plainPlaceholder matches what can only be meant as a placeholder. Other unknown names stay as they are.
var plainPlaceholder = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\{[a-z_]+\}`) })

func (r *Run) values() map[string]string {
	start, end := r.Start.Add(-Margin).UTC(), r.End.Add(Margin).UTC()
	return map[string]string{
		"{key}": r.Key, "{token}": r.Token, "{client}": r.Client, "{host}": r.Host, "{trace_id}": r.TraceID,
		"{start}": start.Format(time.RFC3339), "{start_ms}": strconv.FormatInt(start.UnixMilli(), 10),
		"{end}": end.Format(time.RFC3339), "{end_ms}": strconv.FormatInt(end.UnixMilli(), 10),
	}
}

// Check returns what is wrong with a template. An empty one is valid.
func Check(template string) error {
	if template == "" {
		return nil
	}
	if len(template) > maxTemplate {
		return fmt.Errorf("the URL is longer than %d bytes", maxTemplate)
	}
	known := new(Run).values()
	for _, name := range plainPlaceholder().FindAllString(template, -1) {
		if _, ok := known[name]; !ok {
			return fmt.Errorf("unknown placeholder %.40s: use %s", name, strings.Join(slices.Sorted(maps.Keys(known)), ", "))
		}
	}
	// Clients choose their names and keys, so those must not decide which site a link opens.
	u, err := url.Parse(template)
	switch {
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "", placeholder().MatchString(u.Host):
		return errors.New("invalid URL: start with https:// or http:// and a host without placeholders")
	case u.User != nil:
		return errors.New("the URL has a user or a password, which every viewer of the console would see")
	}
	return nil
}

// Fill returns the link for a run. It is empty if the template is, or if the run lacks one of its values.
func Fill(template string, r Run) string {
	values, complete := r.values(), true
	link := placeholder().ReplaceAllStringFunc(template, func(text string) string {
		parts := placeholder().FindStringSubmatch(text)
		value, isKnown := values["{"+strings.ToLower(parts[2])+"}"]
		if !isKnown {
			return text
		}
		complete = complete && value != ""
		if strings.HasPrefix(parts[1], "%25") {
			value = escaped(value)
		}
		return escaped(value)
	})
	if !complete {
		return ""
	}
	return link
}

// escaped doesn't write a space as a plus, which means that only in a query.
func escaped(value string) string { return strings.ReplaceAll(url.QueryEscape(value), "+", "%20") }
