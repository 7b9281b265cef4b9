package main

import (
	"os"
	"testing"
	"testing/fstest"
)

func TestAResumedRunRepeatsOnlyWhatHasNotPassedWithTheSameFiles(t *testing.T) {
	repository(t, fstest.MapFS{
		"Makefile": {Data: []byte("dist-test:\n\t@echo apples\ncrons-test:\n\t@echo pears; test -e build/fixed\n")},
		"source":   {},
	})
	t.Setenv("MAKEFLAGS", "") // of the make that runs this test
	const args = "-resume release:dist-test release:crons-test"
	check(t, args, true, map[string]int{"apples": 1, "pears": 1})
	check(t, args, true, map[string]int{"apples": 0, "pears": 1, "passed earlier": 1})
	err := os.WriteFile("build/fixed", nil, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	check(t, args, false, map[string]int{"apples": 0, "pears": 1})
	check(t, args, false, map[string]int{"passed earlier": 2})

	both := map[string]int{"apples": 1, "pears": 1}
	edit(t, "source", "edited")
	check(t, args, false, both)
	mustGit(t, "commit", "--all", "--message=second")
	check(t, args, false, both)
	edit(t, "untracked", "")
	check(t, args, false, both)
}
