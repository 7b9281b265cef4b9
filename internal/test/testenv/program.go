package testenv

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
)

// Program returns the path of the program ticketing. Go links it only if its source has changed.
func Program(t testing.TB) string {
	t.Helper()
	path, err := BuildProgram()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// BuildProgram is Program for a TestMain. It builds once in each process: even an unchanged program takes Go a second.
var BuildProgram = sync.OnceValues(buildProgram)

// buildProgram gives the program the race detector if the test has it, so that "make race" also checks the processes.
func buildProgram() (string, error) {
	top, err := root()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(top, cacheDir)
	command := []string{"go", "build", "-buildvcs=false"}
	if hasRaceDetector() {
		dir = filepath.Join(dir, "race")
		command = append(command, "-race")
	}
	err = os.MkdirAll(dir, 0o755)
	if err != nil {
		return "", err
	}

	path := filepath.Join(dir, "ticketing")
	command = append(command, "-o", path, "./cmd/ticketing")
	// Without flock, as on macOS, tests that start together each link the program. Go replaces it in one step.
	flock, err := exec.LookPath("flock")
	if err == nil {
		command = slices.Insert(command, 0, flock, path+".lock")
	}
	_, err = try(context.Background(), top, nil, command)
	return path, err
}

func hasRaceDetector() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}
