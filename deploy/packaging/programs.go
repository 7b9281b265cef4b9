package main

import (
	"os"
	"path/filepath"

	"github.com/ticketing-io/ticketing/deploy/internal/notices"
)

// sameFlags replaces the flags that are configured on this machine. The programs contain the commit, but
// not the directory that they were built in.
const sameFlags = "GOFLAGS=-trimpath -buildvcs=auto"

// programs builds a static program for each architecture.
func (r *release) programs() error {
	for _, arch := range architectures {
		path, err := filepath.Abs(r.program(arch))
		if err != nil {
			return err
		}
		env := []string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + arch, sameFlags}
		if err := run(source, env, "go", "build", "-ldflags=-s -w", "-o", path, "./cmd/ticketing"); err != nil {
			return err
		}
	}
	return nil
}

// notices writes the licenses and notices of what the programs contain.
func (r *release) notices() error {
	var programs []string
	for _, arch := range architectures {
		programs = append(programs, r.program(arch))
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
