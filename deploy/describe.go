package deploy

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

// This file decides what a cluster's description contains. See deploy/bundle/description/DESIGN.md.

var (
	describedName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(cluster\.toml|ca/(cluster|service)-ca(-next|-old)?\.pem|` +
			`nodes/[^/]+/(ticketing\.toml|tokens|admin-credentials|made-at|tls/[a-z-]+\.pem)|` +
			`clients/[^/]+/client\.pem|admins/[^/]+/operator\.pem)$`)
	})

	// pastedSecret matches a private key or an admin token. Some CAs deliver a certificate and its key in one file.
	pastedSecret = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?s)-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----.*?-----END [A-Z0-9 ]*PRIVATE KEY-----|` +
			adminTokenPrefix + `[A-Za-z0-9_-]{43}`)
	})
)

// isDescribed reports whether a description may contain a file. None of these files is ever executed.
func isDescribed(name string) bool {
	isListed := describedName().MatchString(name) || isAddedSecret(name) || name == oidcCAFile
	return isListed && safePath(name) && !strings.HasSuffix(name, keySuffix)
}

// describe gives each node the description. It must be called after all described files have been added.
func (m *maker) describe() error {
	if !m.s.takesApply() {
		return nil
	}
	d := description.Description{Revision: m.revision, Removed: m.removedNodes(), Newcomers: m.newcomers, Files: map[string]string{}}
	for _, f := range m.out.Files {
		if !isDescribed(f.Path) || m.isRedundant(f.Path) {
			continue
		}
		text := m.out.text(f.Path)
		if path.Ext(f.Path) == ".pem" || path.Ext(f.Path) == ".toml" {
			text = pastedSecret().ReplaceAll(text, nil)
		}
		d.Files[f.Path] = string(text)
	}

	data, err := d.Encode()
	if errors.Is(err, description.ErrTooLarge) { // that must not keep a token from being revoked
		m.out.Notes = append(m.out.Notes, Note{description.File, "is left out, so nobody can pull this revision: " + err.Error()})
		return nil
	}
	for _, n := range m.s.Nodes {
		m.out.put(nodeDir(n.ID)+"/"+description.File, modeSecret, data)
	}
	return err
}

// isRedundant reports whether a render can recreate a described file from the others.
func (m *maker) isRedundant(name string) bool {
	switch path.Base(name) {
	case "ticketing.toml":
		return m.edited[name] == ""
	case "tokens", "admin-credentials":
		return path.Dir(name) != nodeDir(m.s.Nodes[0].ID)
	}
	return strings.HasSuffix(name, "/"+clusterCAs) || strings.HasSuffix(name, "/"+clientCAs)
}

// describedFiles returns the files of a description, which anybody with access to a node may have written.
func describedFiles(d *description.Description) (*Bundle, error) {
	for _, id := range slices.Concat(d.Removed, d.Newcomers) {
		if !link.ValidID(id) {
			return nil, fmt.Errorf("the description has the invalid node ID %.80q", id)
		}
	}
	b := &Bundle{}
	for _, name := range slices.Sorted(maps.Keys(d.Files)) {
		if !isDescribed(name) {
			return nil, fmt.Errorf("the description has the unexpected file %.80q: a newer version made it, or it was tampered with", name)
		}
		b.put(name, modeSecret, []byte(d.Files[name]))
	}
	return b, nil
}
