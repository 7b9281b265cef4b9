//go:build unix

package deploy

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLoadAndWriteLeaveARunningWriteAlone(t *testing.T) {
	b := render(t, specOf("a"), Options{})
	dir := writeBundle(t, b)
	synctest.Test(t, func(t *testing.T) {
		unlock, err := lockDir(dir, forWriting)
		staged := filepath.Join(dir, finishedDir, "notes")
		err = errors.Join(err, os.Mkdir(filepath.Dir(staged), modeDir), os.WriteFile(staged, []byte("new"), modeSecret))
		if err != nil {
			t.Fatal(err)
		}

		_, loadErr := Load(dir)
		for _, err := range []error{loadErr, b.Write(dir)} {
			if err == nil || !strings.Contains(err.Error(), "in use by another command") {
				t.Errorf("got %v", err)
			}
		}
		if _, err := os.Stat(staged); err != nil {
			t.Error(err)
		}

		time.AfterFunc(maxLockWait/2, unlock)
		if loadFiles(t, dir)["notes"] != "new" {
			t.Error("Load has not completed the change after its command has ended")
		}
	})
}

func TestCommandsLoadABundleAtOnceUnlessOneHasToChangeIt(t *testing.T) {
	b := render(t, specOf("a"), Options{})
	dir := writeBundle(t, b)
	synctest.Test(t, func(t *testing.T) {
		unlock, err := lockToLoad(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer unlock()
		began := time.Now()
		if _, err := Load(dir); err != nil || time.Since(began) > 0 {
			t.Errorf("a second reader got %v after %v", err, time.Since(began))
		}

		errWrite := b.Write(dir)
		if err := os.Mkdir(filepath.Join(dir, finishedDir), modeDir); err != nil {
			t.Fatal(err)
		}
		_, errCompletion := Load(dir)
		for _, err := range []error{errWrite, errCompletion} {
			if err == nil || !strings.Contains(err.Error(), "in use by another command") {
				t.Errorf("a change beside a reader got %v", err)
			}
		}
	})
}
