package editor

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

// fakeFiles implements the methods of Files that only read.
type fakeFiles struct {
	Files
	state apitypes.Bundle
	data  []byte
	err   error
}

func (f *fakeFiles) Status() apitypes.Bundle { return f.state }

func (f *fakeFiles) Description() ([]byte, error) { return f.data, f.err }

func TestOnlyAConfirmedRevisionIsDownloaded(t *testing.T) {
	data := described(testSpec)
	own := must(description.Parse(data)).Revision
	for _, unconfirmed := range []string{"", "it has lost its data"} {
		files := &fakeFiles{data: data, state: apitypes.Bundle{Node: "a", Revision: &own, Unconfirmed: unconfirmed}}
		_, _, err := (&Editor{Self: "a", Files: files}).Download(t.Context())
		if want := unconfirmed == ""; (err == nil) != want {
			t.Errorf("%q: got the error %v", unconfirmed, err)
		}
	}
}

func TestAFailureIsNotReportedAsEditingBeingOff(t *testing.T) {
	off := described(strings.Replace(testSpec, "console_changes = true", "", 1))
	for files, want := range map[*fakeFiles]bool{
		{data: off}: false, {err: nodeconfig.ErrApplyOff}: false, {err: nodeconfig.ErrNoDescription}: false,
		{err: errors.New("busy")}: true, {data: []byte("damaged")}: true,
	} {
		if got := (&Editor{Self: "a", Files: files}).Status(t.Context()); got.Enabled != want || got.Problem == nil {
			t.Errorf("got enabled: %v, with the problem %v", got.Enabled, got.Problem)
		}
	}
}

func TestAForkInTakenCredentialsIsReported(t *testing.T) {
	first := revision.First()
	second, fork := first.Next(), first.Next()
	c := cluster{{State: apitypes.Bundle{Revision: &second}}, {State: apitypes.Bundle{Revision: &first, Taken: fork.Encode()}}}
	wantError(t, c.checkFork(), "two changes conflict")
}

func TestWarningNamesANodeWithoutARevision(t *testing.T) {
	e := &Editor{Call: func(context.Context, string, string, any, any) error { return nil }}
	_, err := e.stateOf(t.Context(), "b")
	if got := fmt.Sprint(cluster{{Err: err}}.revisionWarnings()); !strings.Contains(got, "installed from a bundle") {
		t.Errorf("got %s", got)
	}
}

func TestAnOutdatedNodeDoesNotConfirmTheNewestRevision(t *testing.T) {
	first := revision.First()
	second := first.Next()
	c := cluster{{State: apitypes.Bundle{Revision: &first}}, {State: apitypes.Bundle{Revision: &second, Unconfirmed: "it has lost its data"}}}
	wantError(t, c.checkConfirmed(), "no reachable node can confirm")
}
