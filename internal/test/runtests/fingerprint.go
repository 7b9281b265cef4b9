package main

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// volatileVariables are those that the shell and make change from one command to the next.
var volatileVariables = []string{"_", "OLDPWD", "SHLVL", "MAKEFLAGS", "MAKEOVERRIDES", "MFLAGS", "MAKE_TERMOUT", "MAKE_TERMERR", "ONLY"}

// machineFingerprint returns a hash of what a suite depends on outside the repository: its command, its variables, the user,
// Go's version and the programs in PATH.
func machineFingerprint(s suite) string {
	hash := sha256.New()
	fmt.Fprintln(hash, s.command, s.env, os.Getuid(), runtime.Version())
	for _, variable := range slices.Sorted(slices.Values(os.Environ())) {
		name, _, _ := strings.Cut(variable, "=")
		if !slices.Contains(volatileVariables, name) {
			fmt.Fprintln(hash, variable)
		}
	}
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		programs, _ := os.ReadDir(dir) // PATH may name missing directories
		for _, program := range programs {
			describeFile(hash, filepath.Join(dir, program.Name()))
		}
	}
	return fmt.Sprintf("%x", hash.Sum(nil))
}

// withoutSources are the directories that change without an edit.
var withoutSources = slices.Concat(ignored, []string{".git", "bin", ".data", ".cluster"})

// sourceFingerprint returns a hash that changes with any file of the repository.
func sourceFingerprint() (string, error) {
	hash := sha256.New()
	err := fs.WalkDir(os.DirFS("."), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case !entry.IsDir():
			describeFile(hash, name)
		case slices.Contains(withoutSources, name), entry.Name() == "__pycache__":
			return fs.SkipDir
		}
		return nil
	})
	return fmt.Sprintf("%x", hash.Sum(nil)), err
}

// describeFile writes a file's size, mode and time, by which Go's test cache also recognizes a change.
func describeFile(to io.Writer, name string) {
	info, err := os.Stat(name)
	if err != nil {
		fmt.Fprintln(to, err)
		return
	}
	fmt.Fprintln(to, name, info.Size(), info.Mode(), info.ModTime().UnixNano())
}
