package deploycmd

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/core/config"
)

func newMembers(p *cli.Program) *cobra.Command {
	members := cli.Group("members", "List and change the members of a cluster",
		newMembersList(p), newMembersAdd(p), newMembersPromote(p), newMembersRemove(p), newTransferLeader(p))
	return cli.ListByDefault(members, newMembersList(p))
}

func newMembersAdd(p *cli.Program) *cobra.Command {
	var member config.Member
	cmd := &cobra.Command{
		Use:   "add ID --raft HOST:PORT --client HOST:PORT",
		Short: "Add a node as a non-voter",
		Args:  cli.ExactArgs("ID"),
	}
	fs := cmd.Flags()
	cli.TextVar(fs, &member.Raft, "raft", "HOST:PORT", "address at which the other nodes reach the new node")
	cli.TextVar(fs, &member.Client, "client", "HOST:PORT", "address at which clients reach the new node, exactly as they write it")
	cli.TextVar(fs, &member.Admin, "admin", "HOST:PORT", "address of the new node's console, if it has one")
	return admincli.ChangeCommand(p, cmd, admincli.Change{
		Action: "add-member",
		Fields: func(args []string) (admincli.Fields, error) {
			member.ID = args[0]
			if member.Raft == "" || member.Client == "" {
				return nil, errors.New("missing address: --raft and --client are required")
			}
			return admincli.Fields{"id": member.ID, "raft": member.Raft, "client": member.Client, "admin": member.Admin}, member.Validate()
		},
		Done: `added "{id}" as a non-voter
Start the node. When "ticketing members list" shows it as healthy, run: ticketing members promote {id}`,
	})
}

// memberID returns the fields of an action whose only argument is the ID of a member.
func memberID(args []string) (admincli.Fields, error) { return admincli.Fields{"id": args[0]}, nil }

func newMembersPromote(p *cli.Program) *cobra.Command {
	return admincli.ChangeCommand(p, &cobra.Command{
		Use:   "promote ID",
		Short: "Make a member a voter",
		Args:  cli.ExactArgs("ID"),
	}, admincli.Change{Action: "promote-member", Fields: memberID, Done: `promoted "{id}" to a voter`})
}

func newMembersRemove(p *cli.Program) *cobra.Command {
	return admincli.ChangeCommand(p, &cobra.Command{
		Use:   "remove ID",
		Short: "Remove a member permanently",
		Args:  cli.ExactArgs("ID"),
	}, admincli.Change{Action: "remove-member", Fields: memberID, Done: `removed "{id}"
Stop the node if it is still running, and delete its data directory. A replacement needs a new ID.`})
}

func newTransferLeader(p *cli.Program) *cobra.Command {
	return admincli.ChangeCommand(p, &cobra.Command{
		Use:   "transfer-leader [ID]",
		Short: "Transfer leadership to another member",
		Args:  cli.OptionalArg("ID"),
	}, admincli.Change{
		Action: "transfer",
		Fields: func(args []string) (admincli.Fields, error) { return admincli.Fields{"to": append(args, "")[0]}, nil },
		Done:   "transferred leadership",
	})
}
