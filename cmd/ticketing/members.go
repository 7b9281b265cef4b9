package main

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/core/config"
)

func newMembers(p *program) *cobra.Command {
	return group("members", "List and change the members of a cluster", `List and change the members of a running cluster.

To replace a node, add the new node with an ID that was never used, start it, wait until
"members list" shows it as healthy, promote it, and remove the old node.

`+remoteHelp,
		newMembersList(p), newMembersAdd(p), newMembersPromote(p), newMembersRemove(p), newTransferLeader(p))
}

func newMembersAdd(p *program) *cobra.Command {
	var member config.Member
	cmd := &cobra.Command{
		Use:   "add ID --raft HOST:PORT --client HOST:PORT",
		Short: "Add a node as a non-voter",
		Long: `Add a node to the cluster as a non-voter. When it is started, it copies the data of the
cluster. Once "members list" shows it as healthy, make it a voter with "members promote".

ID must never have been used in this cluster: the ID of a removed member cannot be used again.
If ID is already a member, its addresses are updated.

Here, --admin is an address of the new node. To use a remote admin server, set TICKETING_ADMIN.`,
		Example: `  ticketing members add d --raft d.example:5226 --client d.example:5225`,
		Args:    exactArgs("ID"),
	}
	fs := cmd.Flags()
	textVar(fs, &member.Raft, "raft", "HOST:PORT", "address of the new node for other nodes")
	textVar(fs, &member.Client, "client", "HOST:PORT", "address of the new node for clients, exactly as clients use it")
	textVar(fs, &member.Admin, "admin", "HOST:PORT", "address of the new node's admin server, if it has one")
	return changeCommand(p, cmd, change{
		action: "add-member",
		fields: func(args []string) (fields, error) {
			member.ID = args[0]
			if member.Raft == "" || member.Client == "" {
				return nil, errors.New("missing address: --raft and --client are required")
			}
			return fields{"id": member.ID, "raft": member.Raft, "client": member.Client, "admin": member.Admin}, member.Validate()
		},
		done: `added "{id}" as a non-voter
Start the node. When "ticketing members list" shows it as healthy, run: ticketing members promote {id}`,
	})
}

// memberID returns the fields of an action whose only argument is the ID of a member.
func memberID(args []string) (fields, error) { return fields{"id": args[0]}, nil }

func newMembersPromote(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "promote ID",
		Short: "Make a member a voter",
		Long: `Make a non-voter a voter. The cluster rejects this while the member is unreachable or has not
caught up, because such a voter would slow down the cluster.`,
		Example: "  ticketing members promote d",
		Args:    exactArgs("ID"),
	}, change{action: "promote-member", fields: memberID, done: `promoted "{id}" to a voter`})
}

func newMembersRemove(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "remove ID",
		Short: "Remove a member permanently",
		Long: `Remove a member permanently: its ID cannot be used again. The cluster rejects this if the
remaining voters would have no healthy majority. You can remove a node that is down.`,
		Example: "  ticketing members remove c",
		Args:    exactArgs("ID"),
	}, change{action: "remove-member", fields: memberID, done: `removed "{id}"
Stop the node if it is still running, and delete its data directory. A replacement needs a new ID.`})
}

func newTransferLeader(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "transfer-leader [ID]",
		Short: "Transfer leadership to another member",
		Long: `Transfer leadership to the member ID, or to the most up-to-date voter. Clients reconnect to the
new leader automatically. Requests in flight may fail with an indeterminate result.`,
		Example: `  ticketing members transfer-leader
  ticketing members transfer-leader b --bundle locks`,
		Args: optionalArg("ID"),
	}, change{
		action: "transfer",
		fields: func(args []string) (fields, error) { return fields{"to": append(args, "")[0]}, nil },
		done:   "transferred leadership",
	})
}
