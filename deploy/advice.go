package deploy

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// advise adds the steps that cure the faults. Rendering alone doesn't: it keeps edits, and can't create
// what only the operator has.
func (v *verifier) advise() {
	if v.Faults == nil {
		return
	}
	var originals, provided, expiredCAs, edits []string
	for _, f := range v.Faults {
		switch name := f.Field; {
		case secretName(name) && strings.HasPrefix(name, "ca/"): // rendering corrects its permissions
		case strings.HasPrefix(name, "ca/") && sum(v.b.File(name)) == v.listed.hash(name):
			expiredCAs = append(expiredCAs, name)
		case name == SpecFile || name == manifestFile || strings.HasPrefix(name, "ca/"):
			originals = append(originals, name)
		case v.provided(name):
			provided = append(provided, name)
		case v.edited(name):
			edits = append(edits, name)
		}
	}
	for _, f := range v.b.Files { // these also cause faults of other files
		if base := path.Base(f.Path); (base == "ticketing.toml" || base == "tokens" || base == "admin-credentials") && v.edited(f.Path) {
			edits = append(edits, f.Path)
		}
	}
	v.step("Correct these files, or copy them back from a backup of the bundle", originals)
	v.step("Get valid certificates and keys from your CA for", provided)
	v.step("If this machine's clock is right, run all steps of ticketing generate rotate-ca for", expiredCAs)
	v.Advice = append(v.Advice, fmt.Sprintf("Render the bundle again: ticketing generate render %s", v.dir))
	v.step("If errors remain, correct your edits, or move these files out of the bundle and render it again", edits)
}

// step adds a step for some files, if there are any.
func (v *verifier) step(text string, files []string) {
	if slices.Sort(files); files != nil {
		v.Advice = append(v.Advice, text+": "+strings.Join(slices.Compact(files), ", "))
	}
}

// edited reports whether the operator has changed or added a file.
func (v *verifier) edited(name string) bool {
	return v.b.lookup(name) != nil && sum(v.b.File(name)) != v.listed.hash(name)
}

// provided reports whether a file comes from the operator's CA.
func (v *verifier) provided(name string) bool {
	for i := range v.spec.Nodes {
		if p, ok := v.b.provided(&v.spec, i); ok && (name == p.file || name == p.keyFile) {
			return true
		}
	}
	return false
}

// renewal says how to replace a certificate that expires.
func (v *verifier) renewal(name string) string {
	switch {
	case strings.HasPrefix(name, "ca/"):
		return "replace it with ticketing generate rotate-ca"
	case v.provided(name):
		return "get a new one from your CA"
	}
	return "renew it with ticketing generate renew"
}
