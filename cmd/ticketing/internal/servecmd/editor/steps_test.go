package editor

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

// fakeCluster has the nodes a, b and c. The console runs on c, which never fails.
type fakeCluster struct {
	fakeFiles
	failures map[string]error // by a node and a step or path, such as "a commit"
	updated  string           // the nodes that have committed, in order
}

func (f *fakeCluster) ApplyFromConsole(_ context.Context, step edit.Step, _ nodeconfig.Render) (apitypes.BundlePlan, error) {
	return apitypes.BundlePlan{}, f.perform("c", step)
}

func (f *fakeCluster) perform(id string, step edit.Step) error {
	err := f.failures[id+" "+string(step)]
	if err == nil && step == edit.Commit {
		f.updated += id
	}
	return err
}

func (f *fakeCluster) call(_ context.Context, id, path string, body, into any) error {
	switch into := into.(type) {
	case *apitypes.Bundle:
		*into = f.state
		into.Node = id
	case *edit.Description:
		into.Data = f.data
	case *edit.Receipt:
		return f.perform(id, body.(edit.Offer).Step)
	}
	return f.failures[id+" "+path]
}

func TestAChangeStopsAtTheFirstFailureAndNamesTheNodesThatLackIt(t *testing.T) {
	const more = `.com"]}, {id = "b", hosts = ["b.example.com"]}, {id = "c", hosts = ["c.example.com"]}`
	data := described(strings.Replace(testSpec, `.com"]}`, more, 1))
	own := must(description.Parse(data)).Revision
	silence, refusal, doubt := errors.New("timeout"), rejected("busy", ""), &answer.Problem{Code: answer.Unknown}
	type failures = map[string]error
	for _, test := range []struct {
		failures                             failures
		outdated, unconfirmed, updated, want string
	}{
		{updated: "abc", want: "pending [], <nil>, secret true"},
		{outdated: "x", want: "changed since your preview"},
		{unconfirmed: "it has lost its data", want: "too many nodes have lost their data"},
		{failures: failures{"a /bundle": silence}, updated: "bc", want: "pending [a], <nil>"},
		{failures: failures{"a /bundle": silence, "b /bundle": silence}, want: "needs a majority"},
		{failures: failures{"b stage": silence}, want: "node b didn't answer"},
		{failures: failures{"a commit": refusal}, want: "secret false, node a refuses"},
		{failures: failures{"a commit": silence}, want: "repeat the change.}, secret true"},
		{failures: failures{"a commit": doubt}, want: "pending [a b c]"},
		{failures: failures{"b commit": refusal}, updated: "a", want: "pending [b c], &{node b"},
	} {
		state := apitypes.Bundle{Node: "c", Revision: &own, Copy: edit.CopyUnknown, Unconfirmed: test.unconfirmed}
		f := &fakeCluster{fakeFiles: fakeFiles{data: data, state: state}, failures: test.failures}
		e := &Editor{Self: "c", Files: f, Call: f.call}
		r, err := e.Apply(t.Context(), edit.Change{Kind: edit.AddClient, Name: "web"}, own.ID+test.outdated, edit.Author{})
		got := fmt.Sprintf("pending %v, %v, secret %v, %v", r.Pending, r.Problem, r.Secret != nil, err)
		if f.updated != test.updated || !strings.Contains(got, test.want) {
			t.Errorf("%+v: updated %q, %s", test, f.updated, got)
		}
	}
}
