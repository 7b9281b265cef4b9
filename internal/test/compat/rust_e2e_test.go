//go:build e2e && unix

package compat

import (
	"cmp"
	"html"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

var (
	// rustDeclaration matches the declaration of a page's item, and the headers of its variants, impls and methods.
	rustDeclaration = regexp.MustCompile(
		`(?s)<pre class="rust item-decl">.*?</pre>|<h[34] class="code-header">.*?</h[34]>`)
	// rustField matches a public field.
	rustField = regexp.MustCompile(`(?s)<span id="structfield\..*?</code>`)
	// rustMarkup matches HTML, and what rustdoc adds to a declaration.
	rustMarkup = regexp.MustCompile(`(?s)<summary.*?</summary>|<[^>]*>|§|ⓘ`)
	// rustParameter matches a parameter's name, which callers don't depend on.
	rustParameter = regexp.MustCompile(`(\(|, )(mut )?[a-z_]\w*: `)
	// rustNoPromise matches the auto traits that a type lacks, and those that stable Rust can't name.
	rustNoPromise = regexp.MustCompile(`^impl.* (!\w+|Freeze|UnsafeUnpin) for `)
)

// copyCrate returns a copy of the Rust library in these sources. It has another name, so that it shares the compiled
// dependencies of today's crate, but overwrites none of its files.
func copyCrate(t *testing.T, source string) string {
	crate, original := t.TempDir(), filepath.Join(source, "clients/rust")
	execute(t, original, "cp", "-R", "src", "examples", "README.md", crate)
	for _, name := range []string{"Cargo.toml", "Cargo.lock"} {
		text := strings.Replace(read(t, original, name), `name = "ticketing"`, `name = "ticketing-api"`, 1)
		check(t, os.WriteFile(filepath.Join(crate, name), []byte(text), 0o644))
	}
	return crate
}

// rustAPI returns a crate's features, and the declarations on its pages of documentation. Stable Rust has no other
// description of an API. The result depends on the version of rustdoc, so it can't be recorded.
func rustAPI(t *testing.T, crate string) (facts []string) {
	var manifest struct{ Features map[string][]string }
	check(t, toml.Unmarshal([]byte(read(t, crate, "Cargo.toml")), &manifest))
	for feature := range manifest.Features {
		facts = append(facts, "feature "+feature)
	}

	pages := os.DirFS(document(t, crate))
	err := fs.WalkDir(pages, ".", func(name string, _ fs.DirEntry, err error) error {
		item, isPage := strings.CutSuffix(name, ".html")
		if err != nil || !isPage {
			return err
		}
		page, err := fs.ReadFile(pages, name)
		for _, declaration := range rustDeclarations(string(page)) {
			facts = append(facts, item+": "+declaration)
		}
		return err
	})
	check(t, err)
	return facts
}

// document runs rustdoc, and returns the directory with the crate's pages.
func document(t *testing.T, crate string) string {
	// All copies write to the same place. Touching the sources keeps cargo from reusing another copy's pages.
	const script = `find . -type f -exec touch {} + && rm -rf "$1" &&
		"$0" doc --quiet --locked --all-features --no-deps --lib && mv "$1" "$2"`
	target := cmp.Or(os.Getenv("CARGO_TARGET_DIR"), testenv.Root(t)+"/clients/rust/target")
	check(t, os.MkdirAll(target, 0o755))
	pages := filepath.Join(t.TempDir(), "pages")
	command := []string{need.Tool(t, "flock"), target + "/api.lock", "sh", "-c", script}
	command = append(command, need.Tool(t, "cargo"), target+"/doc/ticketing_api", pages)
	testenv.Run(t, crate, []string{"CARGO_TARGET_DIR=" + target}, command...)
	return pages
}

func rustDeclarations(page string) (declarations []string) {
	page, _, _ = strings.Cut(page, `id="blanket-implementations"`) // they follow from the others
	for _, markup := range slices.Concat(rustDeclaration.FindAllString(page, -1), rustField.FindAllString(page, -1)) {
		text := plainRust(markup)
		if strings.Contains(text, "#[non_exhaustive] pub ") || strings.Contains(text, "/* private fields */") {
			text, _, _ = strings.Cut(text, " {") // the type may gain variants or fields
		}
		if strings.Contains(text, "fn ") {
			text = rustParameter.ReplaceAllString(text, "$1")
		}
		if !rustNoPromise.MatchString(text) {
			declarations = append(declarations, text)
		}
	}
	return declarations
}

// plainRust returns the code in a piece of HTML on one line, wherever rustdoc has wrapped it.
func plainRust(markup string) string {
	markup = strings.ReplaceAll(markup, "<div", " <div")
	markup = strings.ReplaceAll(markup, "</div>", "</div> ")
	text := html.UnescapeString(rustMarkup.ReplaceAllString(markup, ""))
	text = strings.Join(strings.Fields(text), " ")
	return strings.NewReplacer("( ", "(", ", )", ")").Replace(text)
}

func TestRustLibraryStaysCompatible(t *testing.T) {
	t.Parallel()
	release := released.Source(t, released.Latest)
	before := rustAPI(t, copyCrate(t, release))
	for _, line := range apiBreaks(before, rustAPI(t, copyCrate(t, root))) {
		if !slices.Contains(announced, line) {
			t.Error(line)
		}
	}
}

func TestChangesOfTheRustLibraryAreNoticed(t *testing.T) {
	t.Parallel()
	sample := func(code string) []string {
		const identity = "name = \"ticketing-api\"\nversion = \"0.0.0\"\n"
		crate := t.TempDir()
		for name, text := range map[string]string{
			"Cargo.toml": "[package]\n" + identity + "edition = \"2024\"\n[lib]\npath = \"lib.rs\"\n",
			"Cargo.lock": "version = 4\n[[package]]\n" + identity,
			"lib.rs":     code,
		} {
			check(t, os.WriteFile(filepath.Join(crate, name), []byte(text), 0o644))
		}
		return rustAPI(t, crate)
	}
	before := sample(`
		pub fn removed() {}
		pub enum Closed { A }
		#[non_exhaustive] pub enum Open { Kept, Removed }
		#[derive(Clone)] pub struct Lock { pub removed: u8, private: u8 }
		impl Lock { pub fn renamed(&self, old: u8) {} pub fn changed(&self, slots: u8) {} }`)
	after := sample(`
		pub fn added() {}
		pub enum Closed { A, Added }
		#[non_exhaustive] pub enum Open { Kept, Added }
		pub struct Lock { pub added: u8, private: std::cell::Cell<u8> }
		impl Lock { pub fn renamed(&self, new: u8) {} pub fn changed(&self, slots: u16) {} }`)

	got := apiBreaks(before, after)
	slices.Sort(got)
	want := []string{
		"missing: enum.Closed: pub enum Closed { A, }",
		"missing: enum.Open: Removed",
		"missing: fn.removed: pub fn removed()",
		"missing: struct.Lock: fn clone(&self) -> Lock",
		"missing: struct.Lock: fn clone_from(&mut self, &Self)",
		"missing: struct.Lock: impl Clone for Lock",
		"missing: struct.Lock: impl RefUnwindSafe for Lock",
		"missing: struct.Lock: impl Sync for Lock",
		"missing: struct.Lock: pub fn changed(&self, u8)",
		"missing: struct.Lock: removed: u8",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
