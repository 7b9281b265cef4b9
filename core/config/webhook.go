package config

import (
	"crypto/x509"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// maxPublicURL is the length of admin.public_url in bytes. With it, a link to any run fits into a chat message.
	maxPublicURL = 200
	// maxClusterName is the length of webhook.cluster_name in bytes.
	maxClusterName = 64
	// routingKeyLength is the length of PagerDuty's integration keys.
	routingKeyLength = 32

	pagerDutyURL = "https://events.pagerduty.com/v2/enqueue"
)

// Webhook configures where the server reports problems. Config.Receivers has further receivers.
type Webhook struct {
	URLFile          string `toml:"url_file" value:"FILE" reload:"true" help:"file that contains the URL to notify about job problems, deadlocks and changes in the server's health"`
	HeartbeatURLFile string `toml:"heartbeat_url_file" value:"FILE" reload:"true" help:"file that contains a URL to call once a minute while the server can grant locks and deliver alerts, so that an outside service can alert you when the calls stop"`
	ClusterName      string `toml:"cluster_name" value:"NAME" reload:"true" help:"name of this server or cluster in PagerDuty, Alertmanager and traces. The default is a single server's host name, or the address of a cluster's first node. If you named your cluster in 'ticketing generate', traces default to that name instead"`
}

// Target is a receiver with the secrets from its files.
type Target struct {
	Receiver
	URL, RoutingKey string
	CA              *x509.CertPool // from CAFile, or nil
}

// Targets has all that the server posts to.
type Targets struct {
	Receivers    []Target // the first is DefaultReceiver if webhook.url_file is set
	HeartbeatURL string   // "" for none
}

// WebhookTargets reads the files of the section [webhook] and of the receivers. Its error is Faults.
func (c *Config) WebhookTargets() (Targets, error) {
	k := checker{Config: c}
	targets := k.webhookTargets(true)
	return targets, k.err()
}

// WebhookURL reads webhook.url_file. The URL is a secret, and "" without that setting. Its error is Faults.
func (c *Config) WebhookURL() (string, error) {
	k := checker{Config: c}
	address := k.secretURL("webhook.url_file", &c.Webhook.URLFile, FormatSlack, true)
	return address, k.err()
}

// webhookTargets checks the names of the files with secrets. With read, it also reads them.
func (c *checker) webhookTargets(read bool) (all Targets) {
	address := c.secretURL("webhook.url_file", &c.Webhook.URLFile, FormatSlack, read)
	if c.Webhook.URLFile != "" {
		first := Receiver{Name: DefaultReceiver, Format: FormatSlack, URLFile: c.Webhook.URLFile}
		all.Receivers = append(all.Receivers, Target{Receiver: first, URL: address})
	}
	for i := range c.Receivers {
		r, at := &c.Receivers[i], receiverAt(i)
		address := c.secretURL(at+".url_file", &r.URLFile, r.Format, read)
		if r.URLFile == "" && r.Format == FormatPagerDuty {
			address = pagerDutyURL
		}
		routingKey := c.routingKey(at+".routing_key_file", &r.RoutingKeyFile, read)
		t := Target{Receiver: *r, URL: address, RoutingKey: routingKey}
		if r.CAFile != "" && read {
			t.CA = c.readCA(at+".ca_file", r.CAFile)
		}
		all.Receivers = append(all.Receivers, t)
	}
	all.HeartbeatURL = c.secretURL("webhook.heartbeat_url_file", &c.Webhook.HeartbeatURLFile, "", read)
	return all
}

// secretURL returns the URL in the file that a setting names. format is its receiver's, if it has one.
func (c *checker) secretURL(key string, file *string, format string, read bool) string {
	// A relative path has been joined to a directory, which leaves one slash.
	hasScheme := func(scheme string) bool { return strings.Contains(*file, scheme+":/") }
	if slices.ContainsFunc([]string{"http", "https", "smtp", "smtps"}, hasScheme) {
		*file = "" // "ticketing support" lists the settings of an invalid file too
		c.fault(key, "expected the name of a file, not a URL; the URL is a secret, so write it into a file")
		return ""
	}
	if *file == "" || !read {
		return ""
	}
	data, ok := c.readSecret(key, *file)
	if !ok {
		return ""
	}
	address := input.Trim(string(data))
	switch {
	case strings.ContainsFunc(address, isHidden):
		c.fault(key, "invalid URL in file %q: it contains an invisible character; copy it again as plain text", *file)
	case format == FormatEmail && ValidMailURL(address):
		return address
	case format == FormatEmail:
		c.fault(key, "invalid URL in file %q; %s", *file, mailURLAdvice)
	case ValidMailURL(address):
		c.fault(key, "file %q has the URL of a mail server; that needs a [[%s]] with the format %s", *file, receiverKey, FormatEmail)
	case !ValidWebhookURL(address):
		c.fault(key, "invalid URL in file %q; write one line that starts with https:// or http://", *file)
	default:
		return address
	}
	return ""
}

// routingKey returns PagerDuty's integration key in the file that a setting names.
func (c *checker) routingKey(key string, file *string, read bool) string {
	if looksLikeRoutingKey(*file) {
		*file = ""
		c.fault(key, "expected the name of a file, not a key; the key is a secret, so write it into a file")
		return ""
	}
	if *file == "" || !read {
		return ""
	}
	data, ok := c.readSecret(key, *file)
	if !ok {
		return ""
	}
	if !ValidRoutingKey(string(data)) {
		c.fault(key, "invalid key in file %q; write the %d letters and digits of an integration key for Events API v2", *file, routingKeyLength)
		return ""
	}
	return input.Trim(string(data))
}

func looksLikeRoutingKey(file string) bool {
	return ValidRoutingKey(file[strings.LastIndexAny(file, `/\`)+1:])
}

// ValidRoutingKey reports whether a text is valid as the content of a receiver's routing_key_file.
func ValidRoutingKey(text string) bool {
	text = input.Trim(text)
	isOther := func(r rune) bool { return r > unicode.MaxASCII || !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	return len(text) == routingKeyLength && !strings.ContainsFunc(text, isOther)
}

// isHidden reports whether a character is one that web pages add to copied text, and that editors don't show.
func isHidden(r rune) bool { return r > unicode.MaxASCII && !unicode.IsPrint(r) }

// ValidWebhookURL reports whether a text is valid as the content of webhook.url_file.
func ValidWebhookURL(text string) bool {
	text = input.Trim(text)
	if strings.Contains(text, " ") || strings.ContainsFunc(text, isHidden) {
		return false
	}
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Hostname() != ""
}

// notifications checks the settings that appear in notifications.
func (c *checker) notifications() {
	if address := c.Admin.PublicURL; address != "" {
		hasMoreThanPath := strings.ContainsAny(address, "@?#<>|`\"")
		if !ValidWebhookURL(address) || hasMoreThanPath || len(address) > maxPublicURL {
			c.Admin.PublicURL = "" // it may have a password
			c.fault("admin.public_url", "invalid URL: use one such as https://locks.example.com, of up to %d bytes, "+
				"without a password, a query or a fragment", maxPublicURL)
		}
	}
	name := c.Webhook.ClusterName
	if len(name) > maxClusterName || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }) {
		c.fault("webhook.cluster_name", "invalid name %.80q: use up to %d bytes of visible characters", name, maxClusterName)
	}
	c.receivers()
}
