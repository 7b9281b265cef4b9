package installed

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	err := errors.Join(errs...)
	if err != nil {
		t.Fatal(err)
	}
}

func textOf(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	must(t, err)
	return string(text)
}

func withHome(home string) func(string) string {
	return func(name string) string { return map[string]string{"HOME": home}[name] }
}

func TestAFileKeepsItsOwnerModeAndLinks(t *testing.T) {
	for name, link := range map[string]func(string, string) error{"symbolic": os.Symlink, "hard": os.Link} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			target, linked := dir+"/target", dir+"/link"
			must(t, os.WriteFile(target, []byte("the old text\n"), 0o600), os.Chmod(target, 0o640), link(target, linked))
			if os.Geteuid() == 0 {
				must(t, os.Chown(target, 1, 2))
			}
			hasAttribute := unix.Setxattr(target, "user.label", []byte("cron"), 0) == nil
			before, err := os.Stat(target)
			must(t, err)

			_, err = Replace(File(linked), []byte("the old text\n"), []byte("new\n"), withHome(t.TempDir()))
			must(t, err)
			after, err := os.Stat(target)
			must(t, err)
			if textOf(t, target) != "new\n" || textOf(t, linked) != "new\n" || after.Mode() != before.Mode() ||
				statusOf(after) != statusOf(before) {
				t.Errorf("got %q, %v, %+v", textOf(t, target), after.Mode(), statusOf(after))
			}
			_, err = unix.Getxattr(target, "user.label", nil)
			if hasAttribute && err != nil {
				t.Errorf("the attribute is lost: %v", err)
			}
		})
	}
}

func TestNoFileThatCronWouldReadAppearsBesideTheCrontab(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/a", []byte("old"), 0o644))
	watch, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	must(t, err)
	defer unix.Close(watch)
	_, err = unix.InotifyAddWatch(watch, dir, unix.IN_CREATE)
	must(t, err)

	_, err = Replace(File(dir+"/a"), []byte("old"), []byte("new"), withHome(t.TempDir()))
	must(t, err)
	events := make([]byte, 4096)
	size, err := unix.Read(watch, events)
	must(t, err)
	created := strings.TrimRight(string(events[unix.SizeofInotifyEvent:size]), "\x00")
	left, err := os.ReadDir(dir)
	if !strings.HasPrefix(created, ".") || strings.Contains(created, "\x00") || len(left) != 1 {
		t.Errorf("created %q, and left %v, %v", created, left, err)
	}
}

func TestEachCopyIsPrivateAndNew(t *testing.T) {
	file, home := t.TempDir()+"/a", t.TempDir()
	must(t, os.WriteFile(file, []byte("1"), 0o644))
	first, err := Replace(File(file), []byte("1"), []byte("2"), withHome(home))
	must(t, err)
	second, err := Replace(File(file), []byte("2"), []byte("3"), withHome(home))
	must(t, err)
	info, err := os.Stat(first)
	must(t, err)
	isPrivate := info.Mode() == 0o600 && filepath.Dir(first) == home+"/.local/state/ticketing/crontabs"
	if textOf(t, first)+textOf(t, second) != "12" || !isPrivate {
		t.Errorf("got %s with %v, and %s", first, info.Mode(), second)
	}
}

func TestACrontabThatHasChangedMeanwhileStays(t *testing.T) {
	file, home := t.TempDir()+"/a", t.TempDir()
	must(t, os.WriteFile(file, []byte("edited"), 0o644))
	_, err := Replace(File(file), []byte("old"), []byte("new"), withHome(home))
	copies, _ := filepath.Glob(home + "/.local/state/ticketing/crontabs/*")
	if !errors.Is(err, ErrChanged) || textOf(t, file) != "edited" || len(copies) > 0 {
		t.Errorf("got %v, %q, %v", err, textOf(t, file), copies)
	}
}

func TestRootKeepsNoCopyInTheHomeOfAnotherUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	home := t.TempDir()
	must(t, os.Chown(home, 1, 1))
	kept, err := keepCopy("a", []byte("old"), withHome(home))
	must(t, err)
	defer os.RemoveAll(kept.directory())
	if filepath.Dir(kept.directory()) != "/var/tmp" {
		t.Errorf("got %s", kept)
	}
}

// tornFile is a file whose write fails after one byte.
type tornFile struct{ File }

func (f tornFile) write(_, text []byte, _ string) error {
	return errors.Join(os.WriteFile(string(f.File), text[:1], 0o644), unix.ENOSPC)
}

func TestTheCopyStaysIfAFailedWriteHasChangedTheCrontab(t *testing.T) {
	file := t.TempDir() + "/a"
	must(t, os.WriteFile(file, []byte("old"), 0o644))
	kept, err := Replace(tornFile{File(file)}, []byte("old"), []byte("new"), withHome(t.TempDir()))
	if !errors.Is(err, unix.ENOSPC) || kept == "" || textOf(t, kept) != "old" {
		t.Errorf("got %q, %v", kept, err)
	}
}
