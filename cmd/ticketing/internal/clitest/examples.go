package clitest

import (
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
)

// ExampleMembers are the members of ExampleOverview.
var ExampleMembers = []apitypes.Member{
	{ID: "a", Raft: "a.example:5226", Client: "a.example:5225", Admin: "a.example:5280", Role: apitypes.RoleLeader, Health: apitypes.Healthy, Applied: 81211, Level: 1},
	{ID: "b", Raft: "b.example:5226", Client: "b.example:5225", Role: apitypes.RoleVoter, Health: apitypes.Healthy, For: (90 * time.Minute).Milliseconds(), Applied: 81205, Lag: 6, Level: 1},
	{ID: "c", Raft: "[2001:db8::3]:5226", Client: "[2001:db8::3]:5225", Role: apitypes.RoleVoter, Health: apitypes.Unreachable, For: 721_000, Applied: 40000, Lag: 41211, Level: 1, Reason: "\x1b[31mconnection refused"},
	{ID: "d", Raft: "d.example:5226", Client: "d.example:5225", Role: apitypes.RoleNonvoter, Health: apitypes.Unheard},
}

// ExampleOverview returns the overview of a cluster in which the node c is down.
func ExampleOverview() *apitypes.Overview {
	o := &apitypes.Overview{Members: ExampleMembers}
	o.Health = apitypes.Health{State: apitypes.StateDegraded, Problems: []apitypes.Notice{
		{Message: "node c is unreachable for 12m1s: \x1b[31mconnection refused", Hint: "Start the node, or check the network."},
		{Message: "2 of 3 voters are healthy: if one more fails, no locks are granted", Hint: "Don't restart any of the healthy nodes before another one is healthy again."},
	}}
	o.Node.ID, o.Node.Version, o.Node.Role, o.Node.Ready, o.Node.Clustered = "a", "v1.2.3", "leader", true, true
	o.Node.Leader.ID, o.Node.Term, o.Node.Uptime = "a", 7, 3723004
	o.Locks.Held, o.Locks.Waiters, o.Locks.LongestQueue, o.Locks.OldestWait = 12, 3, 2, 4230
	o.Locks.LongestWait = o.Locks.OldestWait
	o.Connections.Open, o.Connections.Limit = 5, 1024
	p50, p99 := 1.25, 33010.5
	o.Rates.Granted, o.Rates.Released, o.Waits.P50, o.Waits.P99 = 1203.26, 1200, &p50, &p99
	busy := table.Form{Key: "order-42\x1b[31m", Held: true, Token: "1764547200000123", Client: "web-3 report.sh[4121]", Address: "10.0.0.7:4711", HeldFor: 2300, Expires: 27700, Waiters: 2}
	o.Contended = []table.Form{busy, {Key: "free", Waiters: 1}}
	o.LongestHeld = []table.Form{{Key: "scheduler", Held: true, Token: "1764547200000007", Client: "scheduler-7f6d9c5b8-x2x4v.prod.example.com /usr/bin/sched\u202euler[1]",
		Address: "[2001:db8::7]:4711", HeldFor: 7960000000, Expires: 12100, Renewals: 1592000, Waiters: 2}, busy}
	return o
}
