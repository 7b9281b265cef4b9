package toolscmd

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// A valid log is summarized in one line. For an invalid one, the error has the first invalid line.
func TestAuditVerify(t *testing.T) {
	file := filepath.Join(t.TempDir(), "audit.jsonl")
	l, err := audit.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	if r := clitest.Run(t, nil, "audit", "verify", file); r.Code != exitcode.OK || r.Stdout != "valid: 0 lines\n" {
		t.Errorf("got %v", r)
	}
	for range 3 {
		if err := l.Write(audit.Line{User: "alice", Reason: "why"}); err != nil {
			t.Fatal(err)
		}
	}
	last := l.Last(1)[0].Hash
	l.Close()
	r := clitest.Run(t, nil, "audit", "verify", file, "--json")
	var report verifyJSON
	if err := json.Unmarshal([]byte(r.Stdout), &report); err != nil || r.Code != exitcode.OK || report != (verifyJSON{3, last}) {
		t.Errorf("got %v", r)
	}
	r = clitest.Run(t, nil, "audit", "verify", file)
	if r.Code != exitcode.OK || r.Stdout != "valid: 3 lines, last hash "+last+"\n" || !strings.Contains(r.Stderr, "the actions of one node since 2") {
		t.Errorf("got %v", r)
	}
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(strings.Replace(string(data), "alice", "mallo", 2)), 0o600); err != nil {
		t.Fatal(err)
	}
	if r := clitest.Run(t, nil, "audit", "verify", file); r.Code != exitcode.Error || !strings.Contains(r.Stderr, "line 1: ") {
		t.Errorf("got %v", r)
	}
	if r := clitest.Run(t, nil, "audit", "verify", "no-such-file"); r.Code != exitcode.Error {
		t.Errorf("got %v", r)
	}
}
