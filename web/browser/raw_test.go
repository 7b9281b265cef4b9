package browser

import (
	"regexp"
	"testing"
)

const goErrors = `context (deadline|canceled)|(dial|read|write) tcp|i/o timeout|\bEOF\b|x509:|%!`

// rawForms are what a page must put into words, set as code, or keep behind a click.
var rawForms = map[string]*regexp.Regexp{
	"a parameter":     regexp.MustCompile(`\b[a-z]+(_[a-z]+)+\b`),
	"a field path":    regexp.MustCompile(`\w\[\d+\]\.\w`),
	"an error of Go":  regexp.MustCompile(goErrors),
	"a Go duration":   regexp.MustCompile(`[\s(](\d[\d.]*(h|m|s|ms|µs))+\b`),
	"an ISO time":     regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d`),
	"a command":       regexp.MustCompile(`\bticketing [a-z]+`),
	"a missing value": regexp.MustCompile(`\b(undefined|NaN)\b|\[object `),
}

// mainText evaluates to the page's text without code, users' names and closed details. The advice of a warning counts.
const mainText = `(() => {
	const parts = [];
	const nodes = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
	while (nodes.nextNode()) {
		const parent = nodes.currentNode.parentElement;
		const isShown = parent.checkVisibility() || parent.closest('.warning');
		if (isShown && !parent.closest('code, pre, .mono, .key, .client')) parts.push(nodes.currentNode.data);
	}
	return parts.join(' ');
})()`

// inWords checks that the page shows no raw material in its main text.
func (b *tab) inWords(t testing.TB) {
	t.Helper()
	text := eval[string](b, mainText)
	for name, form := range rawForms {
		if at := form.FindStringIndex(text); at != nil {
			around := text[max(0, at[0]-60):min(len(text), at[1]+60)]
			t.Errorf("%s shows %s: %q", eval[string](b, "location.hash"), name, around)
		}
	}
}

// walkInWords checks inWords on each page of the navigation, on the page of each problem, and on further ones.
func (b *tab) walkInWords(further ...string) {
	b.t.Helper()
	b.to("/")
	b.await("document.querySelector('.problem-list')")
	const links = `[...document.querySelectorAll('nav a.page[href^="#"], a.what')].map((link) => link.hash.slice(1))`
	for _, path := range append(eval[[]string](b, links), further...) {
		b.to("/none")
		b.awaitText("Page not found")
		b.to(path)
		b.await("document.querySelector('main h1') && !document.querySelector('main').innerText.includes('Loading…')")
		b.inWords(b.t)
	}
}
