package service

import (
	"strings"
	"unicode"

	"github.com/ticketing-io/ticketing/core/wire"
)

// maxSources limits the grants whose source is known, and so their memory to about 10 MiB.
const maxSources = 1 << 16

// sources has the file and line that acquired a grant, by fencing token. Every renewal repeats them, so they need not
// be replicated, and can be dropped at any time.
//
// Invariant: it has only grants that no settled entry has ended.
type sources map[uint64]string

// note records the source in a successful renewal.
func (s sources) note(r *tokenRequest) {
	hasSource := r.ext != nil && r.ext.source != ""
	if hasSource && len(s) < maxSources {
		s[r.token] = r.ext.source
	}
}

// cleanSource makes a client's text printable, and removes any directory. Of a long text, it keeps the end with the line number.
func cleanSource(text string) string {
	text = text[strings.LastIndexAny(text, `/\`)+1:]
	text = text[max(0, len(text)-wire.MaxSource):]
	text = strings.Map(func(r rune) rune {
		if r == unicode.ReplacementChar || !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, text)
	return strings.Clone(text) // frees the rest of the request
}
