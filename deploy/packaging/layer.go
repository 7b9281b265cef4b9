package main

import (
	"archive/tar"
	"bytes"
	"encoding/pem"
	"fmt"
	"io"
	"os"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"golang.org/x/crypto/x509roots/fallback/bundle"

	"github.com/ticketing-io/ticketing/deploy/internal/notices"
)

const (
	// containerUser is the ID of the user and the group in containers. Other images without a shell use the same.
	containerUser = 65532
	// dataDir is the data directory in containers.
	dataDir = "/var/lib/ticketing"
)

// noticeOfCAs is the notice for the result of publicCAs.
const noticeOfCAs = `The certificates in /etc/ssl/certs/ca-certificates.crt are from Mozilla's
Network Security Services (NSS). They are under the Mozilla Public License 2.0:
https://mozilla.org/MPL/2.0/

Their source is the file lib/ckfw/builtins/certdata.txt in
https://hg.mozilla.org/projects/nss/. The Go module
golang.org/x/crypto/x509roots/fallback has converted it.
`

// layer returns the only layer of an image. It has no shell.
func (r *release) layer(arch string) (v1.Layer, error) {
	program, err := os.ReadFile(r.program(arch))
	if err != nil {
		return nil, err
	}
	config, err := os.ReadFile("image.toml")
	if err != nil {
		return nil, err
	}
	noticesOfProgram, err := os.ReadFile(r.noticesFile())
	if err != nil {
		return nil, err
	}
	users := fmt.Sprintf("root:x:0:0::/:/sbin/nologin\nticketing:x:%d:%[1]d::%s:/sbin/nologin\n", containerUser, dataDir)
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, f := range []struct {
		name  string
		mode  int64
		owner int
		data  []byte // nil for a directory
	}{
		{"etc/", 0o755, 0, nil},
		{"etc/passwd", 0o644, 0, []byte(users)},
		{"etc/ssl/", 0o755, 0, nil},
		{"etc/ssl/certs/", 0o755, 0, nil},
		{"etc/ssl/certs/ca-certificates.crt", 0o644, 0, publicCAs()},
		{"etc/ticketing/", 0o755, 0, nil},
		{"etc/ticketing/ticketing.toml", 0o644, 0, config},
		{"usr/", 0o755, 0, nil},
		{"usr/bin/", 0o755, 0, nil},
		{"usr/bin/ticketing", 0o755, 0, program},
		{"usr/share/", 0o755, 0, nil},
		{"usr/share/licenses/", 0o755, 0, nil},
		{"usr/share/licenses/ca-certificates/", 0o755, 0, nil},
		{"usr/share/licenses/ca-certificates/NOTICE", 0o644, 0, []byte(noticeOfCAs)},
		{"usr/share/licenses/ticketing/", 0o755, 0, nil},
		{strings.TrimPrefix(notices.Path, "/"), 0o644, 0, noticesOfProgram},
		{"var/", 0o755, 0, nil},
		{"var/lib/", 0o755, 0, nil},
		{"var/lib/ticketing/", 0o700, containerUser, nil},
	} {
		header := &tar.Header{Name: f.name, Mode: f.mode, Uid: f.owner, Gid: f.owner, Size: int64(len(f.data)), ModTime: r.date, Typeflag: tar.TypeReg}
		if f.data == nil {
			header.Typeflag = tar.TypeDir
		}
		if err := w.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := w.Write(f.data); err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(b.Bytes())), nil })
}

// publicCAs returns the CAs that browsers trust, as PEM. Without them, containers couldn't send traces to a
// public collector.
func publicCAs() []byte {
	var b bytes.Buffer
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			b.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}))
		}
	}
	return b.Bytes()
}
