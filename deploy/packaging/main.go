package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

// source is the directory of the main module. Make runs this program in its own directory.
const source = "../.."

// architectures are those that a release supports, as Go names them.
var architectures = []string{"amd64", "arm64"}

// release is what all parts of a release have in common.
type release struct {
	version string
	date    time.Time // of the commit, so that two builds have the same bytes
	out     string    // directory for the results
	work    string    // directory for intermediate files
}

// file returns the path of a result: ticketing-VERSION and the suffix.
func (r *release) file(suffix string) string {
	return filepath.Join(r.out, "ticketing-"+r.version+suffix)
}

// program returns the path of the Linux program for an architecture.
func (r *release) program(arch string) string { return r.programFor(platform{"linux", arch}) }

// noticesFile returns the path of the notices, which are the same for all architectures.
func (r *release) noticesFile() string { return r.file("-notices.txt") }

func main() {
	part := strings.Join(os.Args[min(2, len(os.Args)):], " ")
	if len(os.Args) < 2 || !slices.Contains([]string{"", "image", "packages"}, part) {
		fmt.Fprintln(os.Stderr, "usage: packaging DIRECTORY [image | packages]")
		os.Exit(2)
	}
	err := build(os.Args[1], part)
	if err != nil {
		fmt.Fprintln(os.Stderr, "packaging:", err)
		os.Exit(1)
	}
}

// build writes a release to a directory, which it replaces. The part "image" is only the program and the image for
// amd64, and "packages" is the program, the packages and the image for this machine's architecture.
func build(out, part string) error {
	version, err := os.ReadFile(filepath.Join(source, "cmd/ticketing/VERSION"))
	if err != nil {
		return err
	}
	date, err := commitDate()
	if err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "ticketing-packaging-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	if err := errors.Join(os.RemoveAll(out), os.MkdirAll(out, 0o755)); err != nil {
		return err
	}
	r := &release{strings.TrimSpace(string(version)), date, out, work}
	steps := []func() error{r.programs, r.notices, r.documents, r.packages, r.image, r.nodeLibrary, r.materials, r.checksums}
	switch part {
	case "image":
		architectures, workstations = []string{"amd64"}, nil
		steps = []func() error{r.programs, r.notices, r.image}
	case "packages":
		if !slices.Contains(architectures, runtime.GOARCH) {
			return fmt.Errorf("cannot build packages for %s: use make dist for other machines", runtime.GOARCH)
		}
		architectures, workstations = []string{runtime.GOARCH}, nil
		steps = []func() error{r.programs, r.notices, r.documents, r.packages, r.image}
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// commitDate returns SOURCE_DATE_EPOCH, or the time of the commit.
func commitDate() (time.Time, error) {
	text := os.Getenv("SOURCE_DATE_EPOCH")
	if text == "" {
		out, err := exec.Command("git", "-C", source, "log", "-1", "--format=%ct").Output()
		if err != nil {
			return time.Time{}, fmt.Errorf("read the time of the commit: %w: outside of a git repository, set SOURCE_DATE_EPOCH", err)
		}
		text = strings.TrimSpace(string(out))
	}
	seconds, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("invalid time of the commit: %w", err)
	}
	return time.Unix(seconds, 0).UTC(), nil
}

// run runs a command in a directory, with additional environment variables.
func run(dir string, env []string, name string, args ...string) error {
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s %s: %w", name, strings.Join(args, " "), err)
	}
	return nil
}

// checksums writes SHA256SUMS for "sha256sum --check".
func (r *release) checksums() error {
	files, err := os.ReadDir(r.out)
	if err != nil {
		return err
	}
	var sums strings.Builder
	for _, f := range files {
		data, err := os.ReadFile(filepath.Join(r.out, f.Name()))
		if err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(data), f.Name())
	}
	return os.WriteFile(filepath.Join(r.out, "SHA256SUMS"), []byte(sums.String()), 0o644)
}
