package config

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// The values of Receiver.Format.
const (
	FormatSlack        = "slack"
	FormatTeams        = "teams"
	FormatPagerDuty    = "pagerduty"
	FormatAlertmanager = "alertmanager"
	FormatEmail        = "email"
)

var formats = []string{FormatSlack, FormatTeams, FormatPagerDuty, FormatAlertmanager, FormatEmail}

const (
	// DefaultReceiver is the name of the receiver that webhook.url_file sets.
	DefaultReceiver = "default"
	// HeartbeatName stands for webhook.heartbeat_url_file where receivers are named.
	HeartbeatName = "heartbeat"

	maxReceivers    = 32
	maxReceiverName = 40

	receiverKey = "webhook.receiver"
)

// receiverName is also valid in the name of a file, and as the value of a label.
var receiverName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(fmt.Sprintf(`^[a-z0-9][a-z0-9_-]{0,%d}$`, maxReceiverName-1))
})

// Receiver is a system that the server posts problems to.
type Receiver struct {
	Name           string
	Format         string
	URLFile        string
	RoutingKeyFile string   // only with FormatPagerDuty
	Namespaces     []string // the prefixes of the namespaces whose jobs it receives; nil for all events

	// Only with FormatEmail.
	To     []string
	From   string // "" for ticketing@HOST
	CAFile string // "" for the CAs of the system
}

// String returns the settings on one line. They have no secret.
func (r Receiver) String() string {
	s := fmt.Sprintf("%s: %s, all events", r.Name, r.Format)
	if r.Namespaces != nil {
		s = fmt.Sprintf("%s: %s, namespaces %q", r.Name, r.Format, r.Namespaces)
	}
	if r.URLFile != "" {
		s += ", url_file " + r.URLFile
	}
	if r.RoutingKeyFile != "" {
		s += ", routing_key_file " + r.RoutingKeyFile
	}
	if r.To != nil {
		s += fmt.Sprintf(", to %q", r.To)
	}
	if r.From != "" {
		s += fmt.Sprintf(", from %q", r.From)
	}
	if r.CAFile != "" {
		s += ", ca_file " + r.CAFile
	}
	return s
}

// receiverAt returns the key of the receiver at a position.
func receiverAt(i int) string { return sectionAt(receiverKey, i) }

// loadReceivers sets the receivers from the tables of the file.
func (c *checker) loadReceivers(value any, file string, lines map[string]int) {
	list := sectionList[Receiver]{
		key: receiverKey, plural: "receivers", most: maxReceivers,
		begin: func(r *Receiver, _ string, _ map[string]any) { r.Format = FormatSlack },
		set:   func(r *Receiver, name string, value any) error { return r.set(name, value, filepath.Dir(file)) },
	}
	c.Receivers = list.load(c, value, file, lines)
}

// set sets one key. Relative paths start at dir.
func (r *Receiver) set(name string, value any, dir string) error {
	switch name {
	case "name":
		return parse(&r.Name, value)
	case "format":
		return parse(&r.Format, value)
	case "url_file":
		return parsePath(&r.URLFile, value, dir)
	case "routing_key_file":
		return parsePath(&r.RoutingKeyFile, value, dir)
	case "to":
		return parse(&r.To, value)
	case "from":
		return parse(&r.From, value)
	case "ca_file":
		return parsePath(&r.CAFile, value, dir)
	case "namespaces":
		list, _ := value.([]any)
		if len(list) == 0 {
			return errors.New(`use a list of prefixes, such as ["billing/"]; for all events, remove the line`)
		}
		return parse(&r.Namespaces, value)
	}
	return errors.New("unknown key; valid keys: name, format, url_file, routing_key_file, namespaces, to, from, ca_file")
}

func parsePath(field *string, value any, dir string) error {
	if err := parse(field, value); err != nil || *field == "" {
		return err
	}
	if !filepath.IsAbs(*field) {
		*field = filepath.Join(dir, *field)
	}
	*field = input.Path(*field)
	return nil
}

// receivers checks the receivers against each other and the namespaces.
func (c *checker) receivers() {
	taken := map[string]bool{DefaultReceiver: c.Webhook.URLFile != "", HeartbeatName: true}
	for i, r := range c.Receivers {
		fault := func(name, format string, args ...any) { c.fault(receiverAt(i)+"."+name, format, args...) }
		switch {
		case !receiverName().MatchString(r.Name):
			fault("name", "missing or invalid name: use up to %d lower-case letters, digits, hyphens and underscores", maxReceiverName)
		case taken[r.Name]:
			fault("name", "the name %q is in use; choose another", r.Name)
		}
		taken[r.Name] = true

		pages := r.Format == FormatPagerDuty
		switch {
		case !slices.Contains(formats, r.Format):
			fault("format", "unknown format: use one of %s; for Discord and Mattermost, use slack", strings.Join(formats, ", "))
		case pages && r.RoutingKeyFile == "":
			fault("routing_key_file", "not set; name a file with the integration key of the PagerDuty service")
		case !pages && r.RoutingKeyFile != "":
			fault("routing_key_file", "only the format %s has a key; remove the line, or set that format", FormatPagerDuty)
		case !pages && r.URLFile == "":
			fault("url_file", "not set; name a file with the receiver's URL")
		}

		c.mailReceiver(receiverAt(i), &c.Receivers[i])

		for _, prefix := range r.Namespaces {
			isConfigured := slices.ContainsFunc(c.Namespaces, func(n Namespace) bool { return n.Prefix == prefix })
			if prefix != "" && !isConfigured {
				fault("namespaces", "no namespace has the prefix %.80q; correct it, or add a [[namespace]] with this prefix", prefix)
			}
		}
	}
}
