package main

import (
	"os"
	"path/filepath"

	"github.com/ticketing-io/ticketing/deploy/internal/notices"
)

// sameFlags replaces the flags that are configured on this machine. The programs contain the commit, but
// not the directory that they were built in.
const sameFlags = "GOFLAGS=-trimpath -buildvcs=auto"

// platform is an operating system and an architecture, as Go names them.
type platform struct{ system, arch string }

// workstations are the platforms on which admins only run commands. They get a program, but no package.
var workstations = []platform{{"darwin", "arm64"}, {"darwin", "amd64"}, {"windows", "amd64"}}

// platforms returns all platforms that get a program.
func platforms() (list []platform) {
	for _, arch := range architectures {
		list = append(list, platform{"linux", arch})
	}
	return append(list, workstations...)
}

// programFor returns the path of a platform's program.
func (r *release) programFor(p platform) string {
	path := r.file("-" + p.system + "-" + p.arch)
	if p.system == "windows" {
		path += ".exe"
	}
	return path
}

// programs builds the program for each platform.
func (r *release) programs() error {
	for _, p := range platforms() {
		path, err := filepath.Abs(r.programFor(p))
		if err != nil {
			return err
		}
		env := []string{"CGO_ENABLED=0", "GOOS=" + p.system, "GOARCH=" + p.arch, sameFlags}
		if err := run(source, env, "go", "build", "-ldflags=-s -w", "-o", path, "./cmd/ticketing"); err != nil {
			return err
		}
	}
	return nil
}

// notices writes the licenses and notices of what the programs contain.
func (r *release) notices() error {
	var programs []string
	for _, p := range platforms() {
		programs = append(programs, r.programFor(p))
	}
	text, err := notices.Of(source, programs...)
	if err != nil {
		return err
	}
	return os.WriteFile(r.noticesFile(), text, 0o644)
}

// documents writes the man pages and shell completions.
func (r *release) documents() error {
	// The tag keeps the code for man pages out of the released programs.
	return run(source, nil, "go", "run", "-tags", "documents", "./cmd/ticketing", r.work, r.date.Format("2006-01-02"))
}

// materials writes the bill of materials in the format of CycloneDX.
func (r *release) materials() error {
	out, err := filepath.Abs(r.file(".cdx.json"))
	if err != nil {
		return err
	}
	program, err := filepath.Abs(r.program(architectures[0]))
	if err != nil {
		return err
	}
	// The result contains a hash of the tool, which must be the same in each directory too.
	return run(".", []string{sameFlags}, "go", "tool", "cyclonedx-gomod", "bin", "-json", "-std", "-noserial", "-notimestamp",
		"-version", r.version, "-output", out, program)
}
