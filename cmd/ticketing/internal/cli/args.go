package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// StandardStream is the file name for standard input and output.
const StandardStream = "-"

// Group returns a command that has only subcommands.
func Group(use, short string, below ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use: use, Short: short,
		RunE: func(cmd *cobra.Command, args []string) error {
			var names []string
			for _, b := range cmd.Commands() {
				if !b.Hidden {
					names = append(names, b.Name())
				}
			}
			which := strings.Join(names, ", ")
			if len(args) == 0 {
				return UsageFault(cmd, fmt.Errorf("missing subcommand: use one of %s", which))
			}
			return UsageFault(cmd, fmt.Errorf("unknown subcommand %q: use one of %s", args[0], which))
		},
	}
	cmd.AddCommand(below...)
	return cmd
}

// ListByDefault lets a group without a subcommand do what list does. list must be a second copy of that subcommand,
// because the group takes its flags, and hides them in its help.
func ListByDefault(group, list *cobra.Command) *cobra.Command {
	list.Flags().VisitAll(func(f *pflag.Flag) { f.Hidden = true })
	group.Flags().AddFlagSet(list.Flags())
	group.Annotations = list.Annotations
	refuse := group.RunE
	group.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return refuse(cmd, args)
		}
		return list.RunE(cmd, args)
	}
	return group
}

// ExactArgs requires one argument for each name.
func ExactArgs(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == len(names) {
			return nil
		}
		return UsageFault(cmd, fmt.Errorf("expected %s, got %d", count(len(names), "argument", names), len(args)))
	}
}

// OptionalArg allows at most one argument. name is for the error message.
func OptionalArg(name string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) <= 1 {
			return nil
		}
		return UsageFault(cmd, fmt.Errorf("expected at most 1 argument (%s), got %d", name, len(args)))
	}
}

func count(n int, noun string, names []string) string {
	switch n {
	case 0:
		return "no " + noun + "s"
	case 1:
		return "1 " + noun + " (" + names[0] + ")"
	}
	return fmt.Sprintf("%d %ss (%s)", n, noun, strings.Join(names, " "))
}
