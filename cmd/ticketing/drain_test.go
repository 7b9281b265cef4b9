package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/api"
)

func TestOneOfTwoVotersGetsNoTurn(t *testing.T) {
	for roles, want := range map[string]bool{
		"leader": true, "leader follower": false, "follower leader nonvoter": false, "nonvoter leader follower": true, "leader follower follower": true,
	} {
		withCluster(t, func(t *testing.T, f *fakeCluster) {
			var cluster api.Cluster
			for i, role := range strings.Fields(roles) {
				cluster.Members = append(cluster.Members, api.Member{ID: "abc"[i : i+1], Role: role, Health: api.Healthy})
			}
			a := f.node("a")
			a.answers["/node"], a.answers["/cluster"] = map[string]any{"id": "a", "clustered": true, "durable": true}, cluster
			r := f.run("drain", "--in-turn", "--timeout", "2500ms", "--node", "a.example:5226")
			if slices.Contains(a.calls(), "drain") != want || (r.code == exitOK) != want || strings.Contains(r.stderr, "both of its voters") == want {
				t.Errorf("%s: got %v", roles, r)
			}
		})
	}
}
