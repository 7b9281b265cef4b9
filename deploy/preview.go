package deploy

import (
	"bytes"
	"errors"
	"strings"
	"time"
)

// Generator creates bundles for the console's Deploy page, which sends a Spec as JSON.
type Generator struct {
	// Version is the program's version.
	Version string
	// WebhookURL becomes the file webhook-url of each bundle, if it is set.
	WebhookURL string
}

// Preview shows the bundle of a Spec without its secrets.
type Preview struct {
	Faults []Fault       `json:"faults"`
	Notes  []Note        `json:"notes"`
	TOML   string        `json:"toml"`
	Files  []PreviewFile `json:"files"`
}

// PreviewFile is a file of a Preview.
type PreviewFile struct {
	Path   string `json:"path"`
	Mode   string `json:"mode"`
	Bytes  int    `json:"bytes"`
	Secret bool   `json:"secret"`
	// Text is the content without its secrets. It is empty for Grafana dashboards.
	Text string `json:"text"`
}

// Preview renders a Spec with temporary keys and tokens, and returns the result without them.
func (g Generator) Preview(spec []byte) Preview {
	p := Preview{Faults: []Fault{}, Notes: []Note{}, Files: []PreviewFile{}}
	s, err := ParseSpecJSON(spec)
	if err == nil {
		if text, formatErr := s.Format(); formatErr == nil {
			p.TOML = string(text)
		}
		var notes []Note
		notes, err = s.CheckNew()
		p.Notes = append(p.Notes, notes...)
	}
	var b *Bundle
	if err == nil {
		b, err = Render(s, Options{Version: g.Version, WebhookURL: g.WebhookURL})
	}
	if faults, ok := errors.AsType[Faults](err); ok {
		p.Faults = faults
	} else if err != nil {
		p.Faults = []Fault{{"", err.Error()}}
	}
	if err != nil {
		return p
	}
	for i := range b.Files {
		f := &b.Files[i]
		shown := PreviewFile{Path: f.Path, Mode: itemOf(f).Mode, Bytes: len(f.Data), Secret: f.Secret()}
		switch {
		case strings.HasPrefix(f.Path, "monitoring/grafana/"):
		case f.Path == manifestFile || strings.HasSuffix(f.Path, ".pem") && !f.Secret():
			// Certificates and hashes belong to the temporary keys, so they would be misleading.
			shown.Text = "(created with the bundle)\n"
		default:
			shown.Text = f.Masked()
		}
		p.Files = append(p.Files, shown)
	}
	return p
}

// Archive creates the bundle of a Spec as a .tar.gz. It also returns the cluster's name. The error
// is Faults if the Spec is invalid.
func (g Generator) Archive(spec []byte) (name string, data []byte, err error) {
	s, err := ParseSpecJSON(spec)
	if err != nil {
		return "", nil, err
	}
	now := time.Now()
	b, err := Render(s, Options{Now: now, Version: g.Version, WebhookURL: g.WebhookURL})
	if err != nil {
		return s.Name, nil, err
	}
	var out bytes.Buffer
	if err := b.Archive(&out, s.Name, now); err != nil {
		return s.Name, nil, err
	}
	return s.Name, out.Bytes(), nil
}
