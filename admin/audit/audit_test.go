package audit

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
)

func open(t *testing.T, name string) *Log {
	t.Helper()
	l, err := Open(name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func write(t *testing.T, l *Log, n int) {
	t.Helper()
	for i := range n {
		line := Line{
			User: "alice", Role: "admin", Address: "10.0.0.7", Via: "bearer", Action: "force-release",
			Target: map[string]string{"key": "<b>\u202e\r" + fmt.Sprint(i), "token": "18446744073709551615"},
			Reason: "the job is gone\nfor sure", Outcome: Requested,
		}
		if err := l.Write(line); err != nil {
			t.Fatal(err)
		}
	}
}

func TestLogContinuesAfterRestart(t *testing.T) {
	name := filepath.Join(t.TempDir(), "folder", "audit.jsonl")
	l := open(t, name)
	write(t, l, 3)
	l.Close()
	if err := l.Write(Line{}); err == nil {
		t.Error("Write succeeded after Close")
	}
	l = open(t, name)
	write(t, l, 2)
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	report, err := Verify(bytes.NewReader(data))
	if err != nil || report.Lines != 5 || report.Last != l.Last(1)[0].Hash {
		t.Errorf("Verify: got %+v, %v", report, err)
	}
	if last := l.Last(100); len(last) != 5 || last[0].Seq != 5 || last[4].Seq != 1 {
		t.Errorf("Last: got %+v", last)
	}
	if info, err := os.Stat(name); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("file mode: got %v, %v", info.Mode(), err)
	}
	if bytes.Count(data, []byte("\n")) != 5 {
		t.Errorf("a key or reason was not escaped:\n%s", data)
	}
}

func TestVerifyFindsModifiedLines(t *testing.T) {
	name := filepath.Join(t.TempDir(), "audit.jsonl")
	l := open(t, name)
	write(t, l, 4)
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(strings.TrimSuffix(string(data), "\n"), "\n")
	lines[3] += "\n"
	for _, test := range []struct {
		what string
		list []string
		line int // the first invalid one; 0 if all are valid
	}{
		{"unmodified", lines, 0},
		{"empty", nil, 0},
		{"first line removed", lines[1:], 1},
		{"line removed", []string{lines[0], lines[2], lines[3]}, 2},
		{"lines swapped", []string{lines[1], lines[0]}, 1},
		{"line duplicated", []string{lines[0], lines[0]}, 2},
		{"reason changed", []string{lines[0], strings.Replace(lines[1], "gone", "here", 1), lines[2]}, 2},
		{"space added", []string{lines[0], strings.Replace(lines[1], ":", ": ", 1)}, 2},
		{"field added", []string{strings.Replace(lines[0], "{", `{"x":1,`, 1)}, 1},
		{"not JSON", []string{lines[0], "what\n"}, 2},
		{"incomplete", []string{lines[0], lines[1][:20]}, 2},
		{"too long", []string{strings.Repeat("x", maxLine+2) + "\n"}, 1},
	} {
		_, err := Verify(strings.NewReader(strings.Join(test.list, "")))
		if want := fmt.Sprintf("line %d: ", test.line); test.line == 0 && err != nil || test.line > 0 && (err == nil || !strings.HasPrefix(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", test.what, err, want)
		}
	}
}

// A crash can leave an incomplete last line, which is removed. Any other damage is an error.
func TestOpenDamagedLog(t *testing.T) {
	name := filepath.Join(t.TempDir(), "audit.jsonl")
	l := open(t, name)
	write(t, l, 2)
	if _, err := Open(name); err == nil {
		t.Error("the same log was opened twice")
	}
	l.Close()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, append(data, `{"seq":3,"a`...), 0o600); err != nil {
		t.Fatal(err)
	}
	l = open(t, name)
	write(t, l, 1)
	l.Close()
	file, err := os.ReadFile(name)
	if report, verifyErr := Verify(bytes.NewReader(file)); err != nil || verifyErr != nil || report.Lines != 3 {
		t.Errorf("after a crash: %+v, %v, %v", report, verifyErr, err)
	}
	if err := os.WriteFile(name, bytes.Replace(file, []byte("alice"), []byte("mallo"), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(name); !errors.Is(err, ErrBroken) {
		t.Errorf("modified log: got %v, want ErrBroken", err)
	}
}

func TestLinesInMemoryAreLimited(t *testing.T) {
	l := &Log{}
	for i := range 5 * recentMax {
		l.remember(Line{Seq: uint64(i + 1)})
	}
	if last := l.Last(5 * recentMax); len(last) != recentMax || last[0].Seq != 5*recentMax || last[recentMax-1].Seq != 4*recentMax+1 || cap(l.recent) > 5*recentMax {
		t.Errorf("got %d lines, numbers %d to %d", len(last), last[0].Seq, last[len(last)-1].Seq)
	}
}

func TestTooLongLineIsRejected(t *testing.T) {
	l := open(t, filepath.Join(t.TempDir(), "audit.jsonl"))
	if err := l.Write(Line{Reason: strings.Repeat("x", maxLine)}); err == nil {
		t.Error("Write accepted a line above the limit")
	}
	write(t, l, 1)
}

// An unreadable line would prevent the server from opening the log after a restart.
func TestEveryWrittenLineIsReadable(t *testing.T) {
	name := filepath.Join(t.TempDir(), "audit.jsonl")
	l := open(t, name)
	for _, text := range []string{"\xff", "caf\xc3", "\x00\x7f\u2028\u202e\ufffd", "<&>", strings.Repeat("\x01", maxLine)} {
		if err := l.Write(Line{User: text[:min(len(text), 9)], Target: map[string]string{"id": text[:min(len(text), 9)]}, Outcome: Rejected, Error: text}); err != nil {
			t.Errorf("%.9q: %v", text, err)
		}
	}
	l.Close()
	if last := open(t, name).Last(9); len(last) != 5 {
		t.Errorf("got %d lines, want 5", len(last))
	}
}

// Log rotation moves or removes the file. The log must then continue in a new file.
func TestLogRotation(t *testing.T) {
	name := filepath.Join(t.TempDir(), "audit.jsonl")
	l := open(t, name)
	write(t, l, 3)
	if err := os.Rename(name, name+".1"); err != nil {
		t.Fatal(err)
	}
	write(t, l, 2)
	if err := os.Remove(name); err != nil {
		t.Fatal(err)
	}
	write(t, l, 1)
	for name, lines := range map[string]uint64{name: 1, name + ".1": 3} {
		data, err := os.ReadFile(name)
		if report, verifyErr := Verify(bytes.NewReader(data)); err != nil || verifyErr != nil || report.Lines != lines {
			t.Errorf("%s: %+v, %v, %v", name, report, verifyErr, err)
		}
	}
}

// The log must not append to a file that another program modified, until it is moved away.
func TestLogModifiedByAnotherProgram(t *testing.T) {
	name := filepath.Join(t.TempDir(), "audit.jsonl")
	l := open(t, name)
	write(t, l, 3)
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	for what, changed := range map[string][]byte{"cut": data[:len(data)/2], "emptied": nil, "added to": append(data[:len(data):len(data)], "x\n"...)} {
		if err := os.WriteFile(name, changed, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := l.Write(Line{}); !errors.Is(err, ErrBroken) {
			t.Errorf("%s: got %v, want ErrBroken", what, err)
		}
	}
	if err := os.Rename(name, name+".broken"); err != nil {
		t.Fatal(err)
	}
	write(t, l, 1)
}

// Each Write tries again to open the file.
func TestLogRecoversFromFileErrors(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "folder")
	if err := os.WriteFile(folder, nil, 0o600); err != nil { // blocks the name of the directory
		t.Fatal(err)
	}
	l := New(filepath.Join(folder, "audit.jsonl"))
	if err := l.Write(Line{}); err == nil || l.Name() != "" || len(l.Last(1)) != 0 {
		t.Errorf("without a directory: got error %v, name %q", err, l.Name())
	}
	if err := os.Remove(folder); err != nil {
		t.Fatal(err)
	}
	write(t, l, 2)
	l.file.Close() // as if the disk had been removed
	write(t, l, 1)
	l.file.Close()
	var err error
	if l.file, err = os.Open(l.name); err != nil { // read-only: neither writing nor truncating works
		t.Fatal(err)
	}
	if err := l.Write(Line{}); err == nil {
		t.Error("Write succeeded on a read-only file")
	}
	write(t, l, 1)
	if last := l.Last(9); len(last) != 4 || last[0].Seq != 4 {
		t.Errorf("got %d lines, the last is number %d", len(last), last[0].Seq)
	}
	l.Close()
	if err := l.Write(Line{}); !errors.Is(err, os.ErrClosed) {
		t.Errorf("after Close: got %v", err)
	}
}

func FuzzVerify(f *testing.F) {
	f.Add([]byte(`{"seq":1}` + "\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		report, err := Verify(bytes.NewReader(data))
		if err == nil && report.Lines != uint64(bytes.Count(data, []byte("\n"))) {
			t.Errorf("got %d valid lines in %q", report.Lines, data)
		}
	})
}

func TestAHangingFileDoesNotBlockReaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		name := filepath.Join(t.TempDir(), "audit.jsonl")
		l := open(t, name)
		write(t, l, 1)
		recovered, written := make(chan error), make(chan error)
		l.sync = func(*os.File) error { return <-recovered }
		go func() { written <- l.Write(Line{Action: "pause"}) }()
		synctest.Wait()

		if lines := l.Last(10); len(lines) != 1 || l.Name() != name || l.Began().IsZero() {
			t.Errorf("got %+v in %q, want only the line that is on disk", lines, l.Name())
		}
		close(recovered)
		if err := <-written; err != nil || len(l.Last(10)) != 2 {
			t.Errorf("after the disk has recovered: got %+v and %v", l.Last(10), err)
		}
	})
}
