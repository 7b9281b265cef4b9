//go:build unix

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/ticketing-io/ticketing/deploy"
)

const clusterPortAdvice = `Stop the program that uses it, such as "make run" or another "make cluster".
Or start a second cluster on other ports: make cluster ARGS='-dir build/cluster -port 5625'`

// manual is the cluster of "make cluster", whose nodes the user kills, starts and adds.
type manual struct {
	*cluster
	out     io.Writer
	console string // the node whose console the help names
}

// runManual runs the cluster in a lasting directory until ctx ends.
func runManual(ctx context.Context, o options, in io.Reader, out io.Writer) (err error) {
	g, err := newGroup("")
	if err != nil {
		return err
	}
	m := &manual{cluster: newCluster(o.dir, o.program, g, out), out: out}
	nodesCtx, stopNodes := context.WithCancel(ctx)
	defer func() {
		stopNodes()
		m.awaitEnd()
		err = errors.Join(err, g.end())
	}()

	err = m.load(o.port, o.fresh)
	if err != nil {
		return err
	}
	err = m.startMissing(nodesCtx)
	if err != nil {
		return err
	}
	state, err := m.awaitMembers(ctx, m.spec.Nodes[0].ID, members.hasLeader)
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		return err
	}
	m.console = state.follower()
	m.help()
	return m.serve(nodesCtx, in)
}

// serve executes the user's commands until ctx ends.
func (m *manual) serve(ctx context.Context, in io.Reader) error {
	commands := make(chan string)
	go func() { // runs until the process exits, because a read from a terminal can't be interrupted
		for lines := bufio.NewScanner(in); lines.Scan(); {
			commands <- strings.TrimSpace(lines.Text())
		}
	}()
	for ctx.Err() == nil {
		if len(m.running) == 0 {
			return errors.New("all nodes have ended: the log above says why")
		}
		select {
		case p := <-m.ended:
			m.forget(p)
			fmt.Fprintf(m.out, "%s has ended (%s)\n", p.id, p.cmd.ProcessState)
		case line := <-commands:
			err := m.execute(ctx, line)
			if err != nil {
				fmt.Fprintln(m.out, err)
			}
		case <-ctx.Done():
		}
	}
	return nil
}

// load loads the existing bundle or creates a new one. fresh deletes the data of an existing cluster.
// It changes nothing if a port is in use, because that cluster may be running.
func (m *manual) load(port int, fresh bool) error {
	kept, err := deploy.Load(m.dir)
	if err != nil && !os.IsNotExist(err) {
		return err
	}
	exists := err == nil && len(kept.Files) > 0
	if !exists {
		return m.create(port, nil)
	}
	m.bundle = kept
	m.spec, err = kept.Spec()
	if err != nil {
		return err
	}
	if fresh {
		return m.create(port, m.spec.Nodes)
	}
	err = checkPorts(m.spec.Nodes, clusterPortAdvice)
	if err != nil || m.spec.HTTP {
		return err
	}
	return m.render(kept)
}

// create writes a new bundle, and deletes the data of the former nodes.
func (m *manual) create(port int, former []deploy.Node) error {
	m.spec = newSpec("dev", "app", port)
	err := checkPorts(m.spec.Nodes, clusterPortAdvice)
	if err != nil {
		return err
	}
	for _, n := range former {
		err := os.RemoveAll(m.path("nodes", n.ID, "data"))
		if err != nil {
			return err
		}
	}
	return m.render(nil)
}

// execute executes a command from the terminal. See help for the commands.
func (m *manual) execute(ctx context.Context, line string) error {
	for _, n := range m.spec.Nodes {
		switch p := m.running[n.ID]; {
		case n.ID != line:
		case p != nil:
			return p.cmd.Process.Kill()
		default:
			return m.start(ctx, line)
		}
	}
	if line == "add" {
		return m.add(ctx)
	}
	m.help()
	return nil
}

// add starts another node, and prints the commands that make it a member.
func (m *manual) add(ctx context.Context) error {
	n := node(len(m.spec.Nodes)+1, m.spec.Nodes[0].ClientPort)
	err := checkPorts([]deploy.Node{n}, "Stop the program that uses it, and try again.")
	if err != nil {
		return err
	}
	change, err := deploy.AddNode(m.bundle, n, deploy.Options{})
	if err != nil {
		return err
	}
	err = change.Bundle.Write(m.dir)
	if err != nil {
		return err
	}
	m.bundle, m.spec.Nodes = change.Bundle, append(m.spec.Nodes, n)
	err = m.start(ctx, n.ID)
	if err != nil {
		return err
	}
	fmt.Fprintf(m.out, `Add it to the cluster, and give it a vote when "members list" shows it as healthy:

    %s members add %s --raft %s --client %s --admin %s --config %s
    %[1]s members promote %[2]s --config %[6]s

`, m.program, n.ID, loopback(n.RaftPort), loopback(n.ClientPort), loopback(n.AdminPort), m.configOf("n1"))
	return nil
}

// help prints how to use the cluster, and the commands of execute.
func (m *manual) help() {
	var urls []string
	var console string
	for _, n := range m.spec.Nodes {
		urls = append(urls, "http://"+loopback(n.ClientPort+httpOffset))
		if n.ID == m.console {
			console = "http://" + loopback(n.AdminPort)
		}
	}
	fmt.Fprintf(m.out, `
  In another terminal, in this directory:

    export TICKETING_ADDR=%[3]s
    export TICKETING_URL=%[6]s
    export TICKETING_TOKEN_FILE=%[2]s/clients/app/token
    %[1]s acquire order-42 --lease 250s        prints the fencing token, TOKEN below
    %[1]s release order-42 TOKEN
    %[1]s bench --duration 10s
    %[1]s members list --config %[2]s/nodes/n1/ticketing.toml
    sed 's/^/Authorization: Bearer /' $TICKETING_TOKEN_FILE | curl -H @- %[5]s/v1/acquire --json '{"key": "order-43"}'

  The console of %[7]s, which started as a follower: %[4]s/
  Sign in with the token in %[2]s/admins/admin/admin-token

  In this terminal, each with Enter:

    n1        kill the node n1, or start it again; the others go on
    add       start another node
    Ctrl-C    stop all nodes; their data stays (-fresh deletes it)

`, m.program, m.dir, strings.Join(m.addrs(), ","), console, urls[0], strings.Join(urls, ","), m.console)
}
