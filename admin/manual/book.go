// Package manual serves the pages in the directory docs as part of the web console, and provides the search for them.
//
// The pages are rendered on the server, so they work without JavaScript, without signing in, and while the cluster has no leader.
// Nothing is loaded until the first request, so that the program's other commands start quickly. All links are relative, so they
// work when a reverse proxy serves the console under a path prefix.
package manual

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/ticketing-io/ticketing/dashboards"
	"github.com/ticketing-io/ticketing/docs"
)

const (
	// contentsFile is the table of contents, and the first page.
	contentsFile = "docs/README.md"
	// commandsFile lacks the commands' details, which the program adds.
	commandsFile = "docs/reference/" + commandsPage + ".md"
	// internalsPart is the part that is not for users. It is listed apart, and the search ranks it lower.
	internalsPart = "Internals"
	// librariesPart has the commonPages, and those about single languages and frameworks.
	librariesPart = "Lock from your code"
)

// commonPages are the addresses of the pages that are about all libraries.
var commonPages = []string{"libraries", "library-jobs", "recipes", "switching"}

// sources are the files of the manual.
type sources struct {
	dirs      map[string]fs.FS // by their name in the project
	changelog string           // "" if the manual has none
	commands  func() string    // returns the text that replaces commandsFile; may be nil
}

// compiledIn returns the program's own manual. It includes the runbook, to which problems and alerts refer.
func compiledIn(commands func() string) sources {
	dirs := map[string]fs.FS{"docs": docs.Files, "dashboards": dashboards.Files}
	return sources{dirs: dirs, changelog: changelogText, commands: commands}
}

// read returns the file with this path in the project.
func (s sources) read(file string) ([]byte, error) {
	isGenerated := file == commandsFile && s.commands != nil
	if isGenerated {
		return []byte(s.commands()), nil
	}
	if file == changelogFile {
		return []byte(s.changelog), nil
	}

	dir, name, _ := strings.Cut(file, "/")
	return fs.ReadFile(s.dirs[dir], name)
}

// book is the whole manual, rendered and indexed. It doesn't change after load.
type book struct {
	sources sources
	// addresses has the address below /manual/ of each page and attachment, by its path in the project.
	addresses   map[string]string
	pages       map[string]*page  // by address
	attachments map[string]string // the paths of pictures and examples, by address
	parts       []*part
	index       *index
}

// part is a part of the table of contents.
type part struct {
	Name    string
	Entries []*entry
}

// Apart reports whether the part is listed apart from the user's manual.
func (p *part) Apart() bool { return p.Name == internalsPart }

// entry is a page under its name in the table of contents.
type entry struct {
	Name string
	Page *page
}

// addressOf returns the address of a file below /manual/. A page's address doesn't include its folder, so links to the page
// keep working when it moves to another one.
func addressOf(file string) string {
	name, isPage := strings.CutSuffix(file, ".md")
	switch {
	case file == contentsFile:
		return ""
	case !isPage:
		return strings.TrimPrefix(file, "docs/")
	case path.Base(name) == "README":
		return path.Dir(name)
	}
	return path.Base(name)
}

// mergedPages has the address of the page that now contains a former page, by the former page's address. Released
// versions print those addresses. A browser keeps the anchor, so the headings that they name must stay the same.
var mergedPages = map[string]string{
	"cron-tutorial":  "crontab",
	"job-states":     "watching-jobs",
	"load-balancers": "reverse-proxy",
}

// pageFor returns the page for an address that isn't a page's own: that of a merged page, or the name of a file, as the
// help prints it. It returns nil if there is none.
func (b *book) pageFor(address string) *page {
	if path.Ext(address) == ".md" {
		address = addressOf("docs/" + address)
	}
	return b.pages[cmp.Or(mergedPages[address], address)]
}

// load renders and indexes all pages.
func load(from sources) (*book, error) {
	b := &book{
		sources: from, addresses: map[string]string{}, pages: map[string]*page{}, attachments: map[string]string{},
	}
	if from.changelog != "" {
		b.addresses[changelogFile] = addressOf(changelogFile)
	}
	for dir, files := range from.dirs {
		err := fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() {
				b.addresses[dir+"/"+name] = addressOf(dir + "/" + name)
			}
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("list %s: %w", dir, err)
		}
	}

	for file, address := range b.addresses {
		if path.Ext(file) != ".md" {
			b.attachments[address] = file
			continue
		}
		if b.pages[address] != nil {
			return nil, fmt.Errorf("two pages have the file name %s: rename one of them", path.Base(file))
		}
		p, err := b.render(file)
		if err != nil {
			return nil, fmt.Errorf("render %s: %w", file, err)
		}
		b.pages[address] = p
	}

	b.readContents()
	b.index = newIndex(b.pages)
	return b, nil
}

// readContents makes a part of each section of the table of contents, and links each page to its neighbours.
func (b *book) readContents() {
	var previous *entry
	for _, s := range b.pages[""].sections[1:] {
		current := &part{Name: s.Heading}
		for _, l := range s.links {
			p := b.pages[l.address]
			if p == nil || p.Part != nil {
				continue
			}
			e := &entry{Name: l.text, Page: p}
			current.Entries = append(current.Entries, e)
			p.Part, p.name = current, l.text
			if previous != nil && previous.Page.Part.Apart() == current.Apart() {
				p.Previous, previous.Page.Next = previous, e
			}
			previous = e
		}
		if len(current.Entries) > 0 {
			b.parts = append(b.parts, current)
		}
	}
}
