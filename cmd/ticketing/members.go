package main

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/core/config"
)

func newMembers(p *program) *cobra.Command {
	return group("members", "List and change the members of a cluster",
		newMembersList(p), newMembersAdd(p), newMembersPromote(p), newMembersRemove(p), newTransferLeader(p))
}

func newMembersAdd(p *program) *cobra.Command {
	var member config.Member
	cmd := &cobra.Command{
		Use:   "add ID --raft HOST:PORT --client HOST:PORT",
		Short: "Add a node as a non-voter",
		Args:  exactArgs("ID"),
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
		Args:  exactArgs("ID"),
	}, change{action: "promote-member", fields: memberID, done: `promoted "{id}" to a voter`})
}

func newMembersRemove(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "remove ID",
		Short: "Remove a member permanently",
		Args:  exactArgs("ID"),
	}, change{action: "remove-member", fields: memberID, done: `removed "{id}"
Stop the node if it is still running, and delete its data directory. A replacement needs a new ID.`})
}

func newTransferLeader(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "transfer-leader [ID]",
		Short: "Transfer leadership to another member",
		Args:  optionalArg("ID"),
	}, change{
		action: "transfer",
		fields: func(args []string) (fields, error) { return fields{"to": append(args, "")[0]}, nil },
		done:   "transferred leadership",
	})
}
