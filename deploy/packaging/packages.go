package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/goreleaser/nfpm/v2"
	_ "github.com/goreleaser/nfpm/v2/deb" // registers the format
	"github.com/goreleaser/nfpm/v2/files"
	_ "github.com/goreleaser/nfpm/v2/rpm"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/deploy/internal/notices"
)

const (
	maintainer = "The Ticketing authors <maintainers@ticketing.io>"
	homepage   = "https://github.com/ticketing-io/ticketing"
	summary    = "lock server with leases, ordered waiters and fencing tokens"
	about      = `Ticketing runs only one copy of a job at a time, on any number of machines.
A job holds a named lock while it runs, and other jobs wait in a queue. If the
holder dies, its lease expires, and the next job gets the lock.`
)

// packages builds a Debian and an RPM package for each architecture.
func (r *release) packages() error {
	if err := r.packagedFiles(); err != nil {
		return err
	}
	for _, arch := range architectures {
		for _, format := range []string{"deb", "rpm"} {
			if err := r.pack(format, arch); err != nil {
				return fmt.Errorf("build the %s package for %s: %w", format, arch, err)
			}
		}
	}
	return nil
}

// packagedFiles writes those files that only the packages need.
func (r *release) packagedFiles() error {
	service, sysusers, err := deploy.PackagedService()
	if err != nil {
		return err
	}
	pages, err := filepath.Glob(filepath.Join(r.work, "man1", "*.1"))
	if err != nil {
		return err
	}
	check, err := levelCheck()
	if err != nil {
		return err
	}
	variables, err := variablesCheck()
	if err != nil {
		return err
	}
	changes := fmt.Sprintf("ticketing (%s) stable; urgency=medium\n\n  * See CHANGELOG.md in the source code.\n\n -- %s  %s\n",
		r.version, maintainer, r.date.Format("Mon, 02 Jan 2006 15:04:05 -0700"))
	license := fmt.Sprintf("Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/\nSource: %s\n"+
		"Comment: The program contains works of others. Their copyrights and licenses are in\n %s.\n\n"+
		"Files: *\nCopyright: 2026 The Ticketing authors\nLicense: Apache-2.0\n On Debian systems, the license is in /usr/share/common-licenses/Apache-2.0.\n", homepage, notices.Path)
	for name, data := range map[string][]byte{
		"ticketing.service": service, "ticketing.conf": sysusers, "copyright": []byte(license), "changelog.gz": compressed([]byte(changes)),
		"check-variables": variables, "preinstall": preinstall(check, variables),
	} {
		if err := os.WriteFile(filepath.Join(r.work, name), data, 0o644); err != nil {
			return err
		}
	}
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			return err
		}
		if err := os.WriteFile(page+".gz", compressed(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// levelCheck returns the script that refuses a version which can't open the data, or can't replace the running node.
func levelCheck() ([]byte, error) {
	script, err := os.ReadFile("scripts/checklevel.sh")
	return bytes.ReplaceAll(script, []byte("@LEVEL@"), fmt.Append(nil, lock.Level)), err
}

// variablesCheckPath is where scripts/postinstall.sh finds the result of variablesCheck.
const variablesCheckPath = "/usr/share/ticketing/check-variables"

// variablesCheck returns the script that refuses a version which wouldn't start with the service's variables.
func variablesCheck() ([]byte, error) {
	var pairs []string
	for _, v := range config.Unprefixed {
		pairs = append(pairs, v.Old+"="+v.New)
	}
	script, err := os.ReadFile("scripts/checkvariables.sh")
	return bytes.ReplaceAll(script, []byte("@VARIABLES@"), []byte(strings.Join(pairs, " "))), err
}

// preinstall returns a script that runs the checks in turn, each in a subshell, until one fails.
func preinstall(checks ...[]byte) []byte {
	script := []byte("#!/bin/sh\nset -e\n")
	for _, check := range checks {
		script = fmt.Appendf(script, "(\n%s)\n", bytes.TrimPrefix(check, []byte("#!/bin/sh\n")))
	}
	return script
}

// compressed returns data in the format of gzip. The result depends only on the data.
func compressed(data []byte) []byte {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestCompression) // the level is valid
	w.Write(data)                                         // a buffer accepts everything
	w.Close()
	return b.Bytes()
}

// pack builds one package.
func (r *release) pack(format, arch string) error {
	info := nfpm.WithDefaults(&nfpm.Info{
		Name: "ticketing", Arch: arch, Version: r.version, Section: "net", Maintainer: maintainer, Homepage: homepage,
		Description: summary + "\n" + about, License: "Apache-2.0", MTime: r.date,
		Overridables: nfpm.Overridables{
			Depends:  []string{"systemd"},
			Contents: r.contents(r.program(arch)),
			Scripts: nfpm.Scripts{
				PreInstall: filepath.Join(r.work, "preinstall"), PostInstall: "scripts/postinstall.sh",
				PreRemove: "scripts/preremove.sh", PostRemove: "scripts/postremove.sh",
			},
			RPM: nfpm.RPM{Summary: summary, BuildHost: "localhost"},
		},
	})
	if err := nfpm.PrepareForPackager(info, format); err != nil {
		return err
	}
	packager, err := nfpm.Get(format)
	if err != nil {
		return err
	}
	out, err := os.Create(filepath.Join(r.out, packager.ConventionalFileName(info)))
	if err != nil {
		return err
	}
	if err := packager.Package(info, out); err != nil {
		out.Close()
		return err
	}
	return out.Close()
}

// contents returns the files of a package.
func (r *release) contents(program string) files.Contents {
	work := func(name string) string { return filepath.Join(r.work, name) }
	list := files.Contents{
		{Source: program, Destination: "/usr/bin/ticketing", FileInfo: &files.ContentFileInfo{Mode: 0o755}},
		{Source: "ticketing.toml", Destination: "/usr/share/ticketing/ticketing.toml"},
		{Source: work("check-variables"), Destination: variablesCheckPath, FileInfo: &files.ContentFileInfo{Mode: 0o755}},
		{Source: work("ticketing.service"), Destination: "/usr/lib/systemd/system/ticketing.service"},
		{Source: work("ticketing.conf"), Destination: "/usr/lib/sysusers.d/ticketing.conf"},
		{Source: work("man1/*.1.gz"), Destination: "/usr/share/man/man1/"},
		{Source: work("bash"), Destination: "/usr/share/bash-completion/completions/ticketing"},
		{Source: work("fish"), Destination: "/usr/share/fish/vendor_completions.d/ticketing.fish"},
		{Source: work("zsh"), Destination: "/usr/share/zsh/vendor-completions/_ticketing", Packager: "deb"},
		{Source: work("zsh"), Destination: "/usr/share/zsh/site-functions/_ticketing", Packager: "rpm"},
		{Source: work("copyright"), Destination: "/usr/share/doc/ticketing/copyright", Packager: "deb"},
		{Source: "lintian-overrides", Destination: "/usr/share/lintian/overrides/ticketing", Packager: "deb"},
		{Source: work("changelog.gz"), Destination: "/usr/share/doc/ticketing/changelog.gz", Packager: "deb"},
		{Source: "../../LICENSE", Destination: "/usr/share/licenses/ticketing/LICENSE", Type: files.TypeRPMLicense, Packager: "rpm"},
		{Source: r.noticesFile(), Destination: notices.Path, Type: files.TypeRPMLicense, Packager: "rpm"},
		// Not in /usr/share/doc, of which minimal systems keep only the copyright files.
		{Source: r.noticesFile(), Destination: notices.Path, Packager: "deb"},
	}
	for _, file := range list {
		if file.FileInfo == nil {
			file.FileInfo = &files.ContentFileInfo{Mode: 0o644}
		}
		file.FileInfo.MTime = r.date
	}
	return list
}
