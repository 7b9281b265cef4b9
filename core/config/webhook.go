package config

import (
	"net/url"
	"strings"
)

// Webhook configures where the leader reports problems.
type Webhook struct {
	URLFile string `toml:"url_file" value:"FILE" reload:"true" help:"file with the URL to which the leader posts the problems of jobs, deadlocks and changes of health"`
}

// WebhookURL reads webhook.url_file. The URL is a secret, and "" without that setting. Its error is Faults.
func (c *Config) WebhookURL() (string, error) {
	k := checker{Config: c}
	return k.webhookURL(true), k.err()
}

func (c *checker) webhookURL(read bool) string {
	const key = "webhook.url_file"
	name := c.Webhook.URLFile
	if name == "" {
		return ""
	}
	// A relative path has been joined to a directory, which leaves one slash.
	if strings.Contains(name, "http:/") || strings.Contains(name, "https:/") {
		c.Webhook.URLFile = "" // "ticketing support" lists the settings of an invalid file too
		c.fault(key, "expected the name of a file, not a URL; the URL is a secret, so write it into a file")
		return ""
	}
	if !read {
		return ""
	}
	data, ok := c.readSecret(key, name)
	if !ok {
		return ""
	}
	if !ValidWebhookURL(string(data)) {
		c.fault(key, "invalid URL in file %q; write one line that starts with https:// or http://", name)
		return ""
	}
	return strings.TrimSpace(string(data))
}

// ValidWebhookURL reports whether a text is valid as the content of webhook.url_file.
func ValidWebhookURL(text string) bool {
	text = strings.TrimSpace(text)
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Hostname() != "" && !strings.Contains(text, " ")
}
