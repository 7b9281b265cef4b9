package finding

import (
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/replica"
)

// A restart, an upgrade and an apply degrade the health for a while, and harm nobody.
const (
	// RestartTime is how long a node may be away.
	RestartTime = time.Minute
	// RolloutTime is how long nodes may have different files, or wait for a restart.
	RolloutTime = 5 * time.Minute
)

// TitleOutage is the title of current and past outages.
const TitleOutage = "No locks granted"

func outage(name, code string, w Words) *Kind {
	w.Title, w.Label = TitleOutage, "no locks are granted"
	return add(Kind{
		Name: name, Code: code, Group: "outage", About: OfCluster, Level: Unavailable, Notifies: true, Severe: true,
		Words: w,
	})
}

// The kinds that say that a node is down, or what follows from that.
var (
	NotReady    = outage("unavailable", "", Words{Topic: explain.NoLeader, Says: "{why}"})
	GracePeriod = outage("grace_period", "", Words{
		Topic: explain.GracePeriod, Says: "grace period after a restore or recovery: no locks are granted for {left}",
		Advice: "Wait. Earlier holders may still be working, so acquires fail as busy until then.",
	})
	Superseded = outage("superseded", apitypes.KindStranger, Words{
		Topic: explain.Stranger, Says: "{why}",
		Advice: "Stop this node, and use the restored or recovered cluster. If that was a mistake, stop the other " +
			"cluster for good. Then run \"ticketing recover\" on all nodes that show this message, and list only " +
			"those in the peers file. They have kept their data.",
	})
	Member = add(Kind{
		Name: "node", Group: "nodes", About: OfMember, Level: Degraded, Notifies: true, HeldFor: RestartTime,
		Words: Words{Title: "Node not healthy", Topic: explain.NodeDown, Says: "node {node} is {state}{why}"},
	})
	Nonvoter = add(Kind{Name: "nonvoter", Group: "nodes", About: OfCluster, Level: Degraded, Notifies: true,
		Words: Words{
			Title: "Node without a vote", Topic: explain.NodeDown, Says: "node {node} has no vote yet",
			Advice: "Make it a voter: `ticketing members promote {node}`",
		}})
	Quorum = add(Kind{Name: "quorum", Group: "nodes", About: OfCluster, Level: Degraded, Notifies: true, Words: Words{
		Title: "No fault tolerance", Topic: explain.Quorum,
		Says:   "{healthy} of {voters} voters are healthy: if one more fails, no locks are granted",
		Advice: "Don't restart any of the healthy nodes before another one is healthy again.",
	}})
)

// The cases of NotReady, GracePeriod and Quorum.
var (
	Draining   = Words{Topic: explain.Restart, Advice: "Restart this node to let it serve again."}
	FirstStart = Words{
		Topic: explain.FirstStart,
		Advice: "A new or recovered cluster starts when all its members run and reach each other. If nodes were " +
			"added, removed or moved since this one was installed, run `ticketing apply` to give it the current " +
			"members. Without a bundle, make sure that the former members are stopped for good, then correct " +
			"cluster.members and restart the node. To add this node to a running cluster: `ticketing members add`",
	}
	SingleServer = Words{
		Topic:  explain.OutOfService,
		Advice: "If the server is starting, wait. Otherwise fix the reason: the server then continues by itself.",
	}
	AbsentMember = Words{
		Topic: explain.FirstStart,
		Advice: "Start the missing node, and check its mount and its network. If it has a new address, restart all " +
			"nodes with the new cluster.members. If it is lost for good or has lost its data, stop the others and " +
			"run `ticketing recover` on them.",
	}
	CatchingUp   = Words{Advice: "Wait. If this lasts longer than a minute, read the log of this node."}
	SlowElection = Words{
		Advice: "Wait, because a restart would begin the election again. It can take a minute. " +
			"Start any node that is down, and find out what slows the disk.",
	}
	Election   = Words{Advice: "Wait. The nodes elect a new leader within seconds."}
	NoMajority = Words{
		Says: "{why}: healthy voters: {healthy} of {voters}, needed: {needed}",
		Advice: "Make the nodes below healthy again. If too many of them are lost for good, see: " +
			"`ticketing help recover`",
	}
	AfterCrash = Words{
		Topic: explain.PowerCut,
		Says: "grace period after a crash, because the data may be outdated: " +
			"no locks are granted or renewed for {left}",
		Advice: "Wait. If the disks were rolled back to a snapshot, clients may still hold locks that the data " +
			"lacks. If they weren't, you can end the wait: `ticketing waive-grace-period " + apitypes.Waiver + "`",
	}
	TooFewVoters = Words{Advice: "Add a node: a cluster of three tolerates one failure."}
)

const (
	replaceNode = "replace the node: `ticketing generate add-node BUNDLE --id NEW --host HOST --replace {node}`. " +
		"Without a bundle, remove it, then add a node with a new ID."
	emptyVoter = "Its data directory is empty, and a voter can't rejoin without its data. " +
		"If only a mount is missing, mount it and restart the node. Otherwise, "
	startNode = "Start the node, or check the network."
)

// The cases of Member. The node's own troubles share their advice.
var (
	MemberCases = map[replica.Health]Words{
		replica.Unreachable: {Advice: startNode},
		replica.OutOfService: {
			Topic: explain.OutOfService, Advice: "Fix the reason on that node. It continues by itself.",
		},
		replica.Diverged: {
			Topic: explain.Diverged, Says: "node {node} has diverged: its state differs after the same log entry",
			Advice: "Its locks can't be trusted. Keep its data directory, and replace the node. " +
				"See the runbook: TicketingStateDiverged.",
		},
		replica.Draining: {
			Topic: explain.Restart, Advice: "Restart it to let it serve again, or remove it from the cluster.",
		},
		replica.NotJoined: {Advice: "Wait. If it doesn't join within a minute, read its log."},
		replica.Behind: {
			Topic:  explain.NodeBehind,
			Advice: "Wait until it has caught up. If that takes longer than a minute, check its disk and network.",
		},
	}
	Replaceable = Words{Advice: startNode + " If it is gone for good, " + replaceNode}
	Starting    = Words{Says: "node {node} is starting",
		Advice: "Wait. It continues by itself when it has read its log."}
	EmptyVoter = Words{Advice: emptyVoter + replaceNode}
	LostData   = Words{
		Says: "node {node} has lost its data",
		Advice: emptyVoter + "replace the node when the others have a leader again. " +
			"If most nodes have lost their data, see: `ticketing help recover`",
	}
)

var cut = Words{
	Title: "Nodes can't connect", Topic: explain.Reach, Says: "{cut}",
	Advice: "Check DNS and the firewall between these nodes. The log of the first one has the error.",
}

// The kinds about the network between the nodes.
var (
	Cut          = add(Kind{Name: "network", Level: Warning, Notifies: true, Words: cut})
	DangerousCut = add(Kind{Name: "network", Level: Degraded, Notifies: true, Words: Words{
		Says: "{cut}: if node {needed} stops, the others may elect no leader",
	}.Or(cut)})
	Stranger = add(Kind{Name: "stranger", Code: apitypes.KindStranger, Level: Warning, Notifies: true, Words: Words{
		Title: "Foreign node", Topic: explain.Stranger, Says: "node {node} is refused: it {relation}",
		Advice: "Find out which of the two clusters the clients should use, and stop the other one: both may grant " +
			"locks. Stop a member before you remove it.",
	}})
	OutdatedStranger = Words{
		Advice: "Stop that node. To use its machine here, add it with a new ID and an empty data directory.",
	}
)
