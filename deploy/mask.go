package deploy

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

// Secrets that Masked hides. Generated tokens are replaced by a fingerprint, so that a changed token is
// visible. Their 256 random bits can't be found from it.
var (
	tokenText = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`tk[ac]_[A-Za-z0-9_-]{16,}`) })
	longText  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[A-Za-z0-9+/=_-]{40,}`) })
	embedded  = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?m)^( +content: ).*`)
	}) // the files in cloud-init.yaml
	inJSON = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`("(?:token|key|cert|ca)"\s*:\s*")[^"]*`)
	}) // of client.json
	keyBody = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?s)(-----BEGIN [A-Z ]*PRIVATE KEY-----\n).*?(-----END)`)
	})
)

// Masked returns the file's text without its secrets.
func (f *File) Masked() string {
	if !f.Secret() && !secretName(f.Path) {
		return string(f.Data)
	}
	if base := originalBase(f.Path); path.Ext(base) == ".iso" || base == description.File || isAddedSecret(base) {
		return "(not shown)\n"
	}
	text := keyBody().ReplaceAllString(string(f.Data), "${1}(not shown)\n${2}")
	text = embedded().ReplaceAllString(text, "${1}(not shown)")
	text = inJSON().ReplaceAllString(text, "${1}(not shown)")
	if slices.Contains([]string{"token", "tokens", "admin-token", "metrics-token"}, originalBase(f.Path)) {
		text = withoutOwnTokens(text)
	}
	text = tokenText().ReplaceAllStringFunc(text, func(token string) string {
		sum := sha256.Sum256([]byte(token))
		return fmt.Sprintf("%s(not shown, %s)", token[:4], hex.EncodeToString(sum[:4]))
	})
	return longText().ReplaceAllString(text, "(not shown)")
}

// withoutOwnTokens hides tokens that the operator chose: the last word of each line. They get no
// fingerprint, because a short token could be guessed from it.
func withoutOwnTokens(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if n := len(words); n > 0 && words[0][0] != '#' && tokenText().FindString(words[n-1]) != words[n-1] {
			line = strings.Join(append(words[:n-1], "(not shown)\n"), " ")
		}
		b.WriteString(line)
	}
	return b.String()
}
