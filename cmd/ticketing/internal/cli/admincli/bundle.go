package admincli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/deploy"
)

// connectBundle returns a client for the cluster of the bundle in --bundle. Edits that are not rendered don't matter.
func (f *Flags) connectBundle(cmd *cobra.Command, p *cli.Program) (*Remote, error) {
	_, contents, err := bundles.LoadContents(f.bundle)
	if err != nil {
		return nil, bundles.Fault(f.bundle, err)
	}
	var ids []string
	for _, m := range contents.Members {
		ids = append(ids, m.ID)
	}
	for _, id := range f.nodes {
		if !slices.Contains(ids, id) {
			return nil, cli.UsageFault(cmd, fmt.Errorf("invalid --node %q: with --bundle, use one of %s", id, strings.Join(ids, ", ")))
		}
	}

	r, _, err := OverBundle(cmd.Context(), p, f.bundle, contents, "", link.Files{Cert: f.cert, Key: f.key, CA: f.ca})
	if err != nil {
		return nil, err
	}
	if f.nodes != nil {
		r.Servers = slices.DeleteFunc(r.Servers, func(e adminclient.Endpoint) bool { return !slices.Contains(f.nodes, e.ID) })
	}
	r.fromBundle = true
	r.check = "Check that the nodes run, and that this machine may connect to these ports."
	inContainers := contents.Target == deploy.TargetCompose || contents.Target == deploy.TargetKubernetes
	if inContainers && !contents.OnLoopback {
		r.check = "Only the containers' network reaches these ports. To run the command there, see \"Check the cluster\" in " +
			filepath.Join(f.bundle, "README.md") + "."
	}
	return r, nil
}

// guessedOperator is only a note, because scripts rely on the choice of the first admin.
const guessedOperator = "note: the audit log will name %s, the first of several admins whose keys are in this bundle. " +
	"Hand the others their operator-key.pem, and delete it here. They can then use \"ticketing generate pull\".\n"

// OverBundle returns a client for all nodes of the bundle in dir, and the name of the operator. The bundle has
// the files that are empty in files. wanted is for ChooseOperator.
func OverBundle(ctx context.Context, p *cli.Program, dir string, c *deploy.Contents, wanted string, files link.Files) (*Remote, string, error) {
	operator := files.Cert
	if files.Cert == "" {
		chosen, err := ChooseOperator(c.Operators, wanted, userName(p))
		if err != nil {
			return nil, "", err
		}
		isGuess := wanted == "" && len(c.Operators) > 1 && chosen.Name != userName(p)
		if isGuess {
			fmt.Fprintf(p.Stderr, guessedOperator, cli.Printable(chosen.Name))
		}
		operator, files.Cert, files.Key = chosen.Name, filepath.Join(dir, chosen.Cert), filepath.Join(dir, chosen.Key)
	}
	files.CA = cmp.Or(files.CA, filepath.Join(dir, c.ClusterCA))

	r, dial, err := openLink(ctx, p, link.Config{TLS: files})
	if err != nil {
		return nil, operator, err
	}
	for _, m := range c.Members {
		if c.OnLoopback {
			_, port, _ := net.SplitHostPort(m.Raft) // the generator has joined it
			r.addNodes([]target{{net.JoinHostPort("localhost", port), m.ID}}, orInNetwork(dial, m.Raft))
		} else {
			r.addNodes([]target{{m.Raft, m.ID}}, dial)
		}
	}
	return r, operator, nil
}

// orInNetwork returns a dialer that also tries a node's address in the network of its container. A command that runs
// in a container has no published ports. The first error counts, because most commands run on the machine.
func orInNetwork(dial nodeDialer, inNetwork string) nodeDialer {
	return func(ctx context.Context, published, id string) (net.Conn, error) {
		conn, err := dial(ctx, published, id)
		if !errors.Is(err, syscall.ECONNREFUSED) {
			return conn, err
		}
		conn, errInNetwork := dial(ctx, inNetwork, id)
		if errInNetwork != nil {
			return nil, err
		}
		return conn, nil
	}
}

// ChooseOperator returns the operator with the wanted name. Without one, it prefers the user's login name.
func ChooseOperator(operators []deploy.Operator, wanted, login string) (deploy.Operator, error) {
	var names []string
	for _, o := range operators {
		names = append(names, o.Name)
	}

	i := slices.Index(names, cmp.Or(wanted, login))
	switch {
	case i >= 0:
		return operators[i], nil
	case len(operators) == 0:
		return deploy.Operator{}, cli.NewFault(exitcode.Error, errors.New("the bundle has no operator's certificate with its key"),
			"Nothing was changed.",
			"If yours was handed out, name it with --cert and --key.\nTo create one: ticketing generate add-admin DIR NAME --role admin")
	case wanted != "":
		return deploy.Operator{}, cli.NewFault(exitcode.Error, fmt.Errorf("the bundle has no certificate and key of the operator %q", wanted),
			"Nothing was changed.", "Use --cert and --key, or one of: "+strings.Join(names, ", "))
	}
	return operators[0], nil
}

// KeepNamedServer is that of the Client, but it never chooses among the nodes of a bundle.
func (r *Remote) KeepNamedServer() error {
	if r.fromBundle && len(r.Servers) > 1 {
		return errors.New("this command is for one node: name it with --node, as in --node " + r.Servers[0].ID)
	}
	return r.Client.KeepNamedServer()
}
