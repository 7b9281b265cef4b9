package deploycmd

import (
	"archive/tar"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// updateFile returns a file with the start of an update to a build.
func updateFile(t *testing.T, build string) string {
	var data strings.Builder
	archive := tar.NewWriter(&data)
	for _, part := range [][2]string{{"manifest.sig", "signature"}, {"manifest", "version " + build + "\n"}} {
		archive.WriteHeader(&tar.Header{Name: part[0], Size: int64(len(part[1]))})
		archive.Write([]byte(part[1]))
	}
	archive.Close()
	return clitest.WriteFile(t, "appliance.update", data.String())
}

func TestUpdateWaitsForItsBuild(t *testing.T) {
	const old, rebuild = "0.11.0.20270115093000", "0.11.0.20270201120000"
	for name, c := range map[string]struct {
		running, state string
		code           int
		want           string
	}{
		"started":       {running: rebuild, code: exitcode.OK, want: "updated: the appliance runs " + rebuild},
		"fell back":     {running: old, state: apitypes.UpdateFellBack, code: exitcode.Error, want: rebuild + " did not start"},
		"lost power":    {running: old, code: exitcode.Error, want: "runs " + old},
		"not installed": {running: old, state: apitypes.UpdateFailed, code: exitcode.Error, want: "could not be installed"},
		"gets no turn":  {running: old, state: apitypes.UpdateWaiting, code: exitcode.Indeterminate, want: "other nodes are healthy"},
	} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			a := f.Node("a")
			a.Answers["/node"] = map[string]any{"id": "a", "version": "0.11.0", "leader": map[string]string{"id": "a"}}
			state := map[string]any{"id": "a", "build": c.running, "update": apitypes.UpdateProgress{State: c.state}}
			a.Answers["/appliances?local=1"] = map[string]any{"appliances": []any{state}}
			r := f.Run("appliance", "update", updateFile(t, rebuild), "--wait", "9s", "--reason", "test", "--node", "a.example:5226")
			if r.Code != c.code || !strings.Contains(r.Stdout+r.Stderr, c.want) {
				t.Errorf("%s: got %v", name, r)
			}
		})
	}
}
