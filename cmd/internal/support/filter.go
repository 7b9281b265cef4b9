package support

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"sync"

	"github.com/ticketing-io/ticketing/core/config"
)

// Filter removes secrets and, on request, the names of keys. No file should contain secrets in the first
// place. But the log also has what other programs and OpenTelemetry's libraries print.
type Filter struct {
	Secrets  [][]byte // are removed wherever they occur
	HashKeys bool     // replace the names of keys by their hashes
}

// NewFilter returns a filter that removes the client tokens, the client secret and the receivers' passwords in a configuration.
func NewFilter(c *config.Config) Filter {
	var f Filter
	for _, t := range c.ClientTokens {
		f.Secrets = append(f.Secrets, t.Secret())
	}
	files, _ := c.OIDCFiles() // it returns what it can read
	if files.ClientSecret != "" {
		f.Secrets = append(f.Secrets, []byte(files.ClientSecret))
	}
	targets, _ := c.WebhookTargets() // so does this
	for _, t := range targets.Receivers {
		address, err := url.Parse(t.URL)
		if err == nil && address.User != nil {
			password, _ := address.User.Password()
			f.Secrets = append(f.Secrets, []byte(password))
		}
	}
	return f
}

// removed replaces a secret.
const removed = "(removed)"

// minSecret is the length in bytes from which a secret is searched for. A shorter one would match other
// words.
const minSecret = 6

// secrets match what looks like a secret. Their groups stay. Each pattern begins with a fixed text, which makes
// it fifty times as fast.
var secrets = sync.OnceValue(func() []*regexp.Regexp {
	return slices.Concat(
		patterns(`(%s ?")(?:[^"\\\n]|\\.)+`, `"source":`), // the user's file and line that acquired a lock
		patterns(`(%s)[^\s"&]+`, `signin\?code=`),         // of the one-time link that a server prints
		patterns(`(%s)[\w-]+`, `tka_`),                    // admin credentials
		patterns(`(%s(?: |%%20))[\w.~+/=%%-]{8,}`, "Bearer", "bearer", "Basic", "basic"),
		patterns(`(%s)[^\s/@"]+(@)`, "://"), // user and password in a URL
		patterns(`(%s[A-Z0-9_]* ?=)[^\n]+`, "TOKEN", "HEADERS", "CREDENTIAL", "PASSWORD", "SECRET"),
		patterns(`(%s)[^\n]+`, "environment assignment '"), // systemd repeats variables with errors
		patterns(`(?s)(%s[A-Z ]*PRIVATE KEY-----).*?(?:-----END [A-Z ]*PRIVATE KEY-----|\z)`, "-----BEGIN "),
	)
})

// patterns returns a pattern for each word.
func patterns(format string, words ...string) (list []*regexp.Regexp) {
	for _, word := range words {
		list = append(list, regexp.MustCompile(fmt.Sprintf(format, word)))
	}
	return list
}

// keys match the name or the pattern of a key in JSON, and in the text format of logs, traces and metrics.
// They also match the line and the machine of a watched job, which together are its key.
// A job's label names it too, and so does the note that replaces a label.
var keys = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(
		`("(?:(?:ticketing\.)?key|pattern|line|machine|label|note)": ?|\b(?:key|line|machine)=)("(?:[^"\\\n]|\\.)*"|[^\s"]+)`)
})

// words match the server's sentences about an event, which can name keys and hosts anywhere.
var words = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`"words": ?\{(?:[^"}]|"(?:[^"\\\n]|\\.)*")*\}`)
})

// Apply returns a text without secrets.
func (f *Filter) Apply(text []byte) []byte {
	for _, secret := range f.Secrets {
		if len(secret) >= minSecret {
			text = bytes.ReplaceAll(text, secret, []byte(removed))
		}
	}
	for _, pattern := range secrets() {
		text = pattern.ReplaceAll(text, []byte("${1}"+removed+"${2}"))
	}
	if !f.HashKeys {
		return text
	}
	text = words().ReplaceAll(text, []byte(`"words":{}`))
	return keys().ReplaceAllFunc(text, func(match []byte) []byte {
		parts := keys().FindSubmatch(match)
		isJSONWithoutText := parts[1][0] == '"' && parts[2][0] != '"' // such as the number of a line
		if isJSONWithoutText {
			return match
		}
		return slices.Concat(parts[1], hashed(parts[2]))
	})
}

// hashed returns the hash of a name, which may be in quotes. Traces have the same one with trace.hash_keys.
func hashed(name []byte) []byte {
	quote := ""
	if name[0] == '"' {
		quote = `"`
		var text string
		if err := json.Unmarshal(name, &text); err == nil { // else it has escapes that only Go knows
			name = []byte(text)
		}
		if len(name) == 0 {
			return []byte(`""`) // an event without a key
		}
	}
	sum := sha256.Sum256(name)
	return []byte(quote + hex.EncodeToString(sum[:8]) + quote)
}
