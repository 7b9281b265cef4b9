package manual

import (
	"bytes"
	"crypto/sha256"
	_ "embed" // for the layout
	"encoding/base64"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

//go:embed layout.html
var layoutText string

// Handler returns the handler for /manual and all paths below it. It loads the manual at the first request.
//
// commands returns the page with the full help of all commands. If it is nil, the manual has only their summary.
// console has the style sheets and scripts that the pages load from the console's addresses.
func Handler(commands func() string, console fs.FS) http.Handler {
	return &handler{load: sync.OnceValues(func() (*site, error) { return newSite(compiledIn(commands), console) })}
}

type handler struct{ load func() (*site, error) }

// site is a book with the layout of its pages.
type site struct {
	*book
	layout   *template.Template
	searches chan struct{} // has a value for each search that runs or waits
}

func newSite(from sources, console fs.FS) (*site, error) {
	integrity := func(file string) (string, error) { return integrityOf(console, file) }
	layout, err := template.New("layout").Funcs(template.FuncMap{"integrity": integrity}).Parse(layoutText)
	if err != nil {
		return nil, err
	}
	b, err := load(from)
	return &site{b, layout, make(chan struct{}, maxSearches)}, err
}

// integrityOf returns the hash with which a browser rejects another version of a file. During an upgrade, a load balancer
// can send the requests for a page and its files to different nodes. The pages also work without those files.
func integrityOf(files fs.FS, name string) (string, error) {
	data, err := fs.ReadFile(files, name)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(data)
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:]), nil
}

// view is what the layout shows: a page, the findings of a search, or neither for an unknown address.
type view struct {
	Up       string // leads from the request's directory to /manual/
	Parts    []*part
	Page     *page
	Query    string
	Findings *findings
}

// MaxQuery is the length of the search field.
func (*view) MaxQuery() int { return maxQuery }

// ServeHTTP serves a page, an attachment or a search, or leads to the section for a topic.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	address, isBelow := strings.CutPrefix(r.URL.Path, "/manual/")
	if !isBelow {
		redirect(w, "manual/")
		return
	}
	s, err := h.load()
	if err != nil {
		http.Error(w, "cannot load the manual: "+err.Error(), http.StatusInternalServerError)
		return
	}

	depth := strings.Count(r.URL.EscapedPath(), "/") - strings.Count("/manual/", "/")
	v := &view{Up: strings.Repeat("../", max(0, depth)), Parts: s.parts, Page: s.pages[address]}
	topic, isTopic := strings.CutPrefix(r.URL.Path, "/"+explain.Path)
	switch {
	case v.Page != nil:
		s.show(w, http.StatusOK, v)
	case address == "search":
		v.Query = strings.TrimSpace(input.Truncate(r.URL.Query().Get("q"), maxQuery))
		s.search(w, v)
	case s.attachments[address] != "":
		s.attach(w, r, s.attachments[address])
	case isTopic:
		redirect(w, v.Up+s.hrefOf(explain.Section(topic)))
	case s.pageFor(address) != nil:
		redirect(w, v.Up+s.pageFor(address).Href())
	default:
		s.show(w, http.StatusNotFound, v)
	}
}

// search shows the findings for a view's query, unless too many searches wait.
func (s *site) search(w http.ResponseWriter, v *view) {
	select {
	case s.searches <- struct{}{}:
	default:
		w.Header().Set("Retry-After", "1")
		http.Error(w, "too many searches are waiting: try again in a moment", http.StatusServiceUnavailable)
		return
	}
	v.Findings = new(s.index.search(v.Query))
	<-s.searches // before the answer, which a slow reader can delay
	s.show(w, http.StatusOK, v)
}

// hrefOf returns the link for a file of the project with an anchor.
func (b *book) hrefOf(section string) string {
	file, anchor, _ := strings.Cut(section, "#")
	return strings.TrimSuffix("./"+b.addresses[file]+"#"+anchor, "#")
}

// redirect answers with a relative address. http.Redirect would make it absolute, and so drop a proxy's path.
func redirect(w http.ResponseWriter, to string) {
	w.Header().Set("Location", to)
	w.WriteHeader(http.StatusFound)
}

func (s *site) show(w http.ResponseWriter, status int, v *view) {
	var b bytes.Buffer
	if err := s.layout.Execute(&b, v); err != nil {
		http.Error(w, "cannot show the page: "+err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-cache")
	w.WriteHeader(status)
	_, _ = b.WriteTo(w) // an error means that the browser has left
}

// attach serves a picture, or another file as plain text.
func (s *site) attach(w http.ResponseWriter, r *http.Request, file string) {
	data, err := s.sources.read(file)
	if err != nil {
		http.Error(w, "cannot read the file: "+err.Error(), http.StatusInternalServerError)
		return
	}
	h := w.Header()
	switch path.Ext(file) {
	case ".png":
		h.Set("Content-Type", "image/png")
	case ".svg":
		h.Set("Content-Type", "image/svg+xml")
	default:
		h.Set("Content-Type", "text/plain; charset=utf-8")
	}
	sum := sha256.Sum256(data)
	h.Set("ETag", fmt.Sprintf(`"%x"`, sum[:12]))
	h.Set("Cache-Control", "no-cache")
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(data))
}
