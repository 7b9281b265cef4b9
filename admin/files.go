package admin

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/http/httpguts"
)

// files serves the files of the console, by path. They are public: the console gets its data from
// the API.
type files map[string]file

// file is one file in both encodings.
type file struct {
	kind       string
	plain      content
	compressed func() content // does its work at the first call, so that it doesn't delay the server's start
}

// content is the body of a response.
type content struct {
	data []byte
	tag  string // ETag, derived from the data
}

func newContent(data []byte) content {
	sum := sha256.Sum256(data)
	return content{data, `"` + hex.EncodeToString(sum[:12]) + `"`}
}

// compress returns data in the format of gzip.
func compress(data []byte) content {
	var out bytes.Buffer
	zipped := gzip.NewWriter(&out)
	_, _ = zipped.Write(data) // writing to memory can't fail
	_ = zipped.Close()
	return newContent(out.Bytes())
}

// kinds are the content types. They are fixed here, because those of the mime package depend on the
// machine.
var kinds = map[string]string{
	".html": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8",
	".js": "text/javascript; charset=utf-8", ".svg": "image/svg+xml", ".json": "application/json",
}

// newFiles reads all files. It panics on an error, because the files are compiled in.
func newFiles(from fs.FS) files {
	all := files{}
	if from == nil {
		return all
	}
	err := fs.WalkDir(from, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(from, name)
		if err != nil {
			return err
		}
		kind := kinds[path.Ext(name)]
		if kind == "" {
			kind = mime.TypeByExtension(path.Ext(name))
		}
		compressed := sync.OnceValue(func() content { return compress(data) })
		all["/"+name] = file{kind, newContent(data), compressed}
		return nil
	})
	if err != nil {
		panic(err)
	}
	if index, ok := all["/index.html"]; ok {
		all["/"] = index
	}
	return all
}

// ServeHTTP serves a file. Browsers must revalidate it each time, so that an upgraded server never
// works with an old console.
func (f files) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		say(w, http.StatusMethodNotAllowed, "method not allowed")
		return
	}
	one, ok := f[r.URL.Path]
	if !ok {
		say(w, http.StatusNotFound, "page not found; the console is at /")
		return
	}
	h := w.Header()
	h.Set("Content-Type", one.kind)
	body := one.plain
	if httpguts.HeaderValuesContainsToken(r.Header["Accept-Encoding"], "gzip") {
		body = one.compressed()
		h.Set("Content-Encoding", "gzip")
	}
	h.Set("Vary", "Accept-Encoding")
	h.Set("ETag", body.tag)
	h.Set("Cache-Control", "no-cache")
	if strings.HasPrefix(one.kind, "text/html") {
		h.Set("Cache-Control", "no-store")
	}
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(body.data))
}
