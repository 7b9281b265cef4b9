// Command devcluster runs a cluster on this machine, for development and demos ("make cluster"). It
// creates a bundle with package deploy, starts its nodes and prints their logs. Start reading at run.
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/deploy"
)

const (
	// electionTimeout is the time within which the cluster must have a leader.
	electionTimeout = 30 * time.Second
	// stopTimeout is longer than the 10 s that a node allows for its own shutdown.
	stopTimeout = 12 * time.Second
	// maxLine is the longest line of a log in bytes.
	maxLine = 1 << 20
	// portStep is the distance between the ports of two nodes.
	portStep = 10
)

func main() {
	log.SetFlags(0)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdin, os.Stdout); err != nil {
		log.Fatal("devcluster: ", err)
	}
}

// cluster is a bundle and the processes of its nodes. Only the goroutine of run uses it.
type cluster struct {
	dir, program string
	bundle       *deploy.Bundle
	spec         deploy.Spec
	out          io.Writer
	running      map[string]*exec.Cmd // by node
	ended        chan string          // nodes whose process has ended
}

func run(ctx context.Context, args []string, in io.Reader, out io.Writer) error {
	c := &cluster{out: out, running: map[string]*exec.Cmd{}, ended: make(chan string)}
	flags := flag.NewFlagSet("devcluster", flag.ContinueOnError)
	flags.StringVar(&c.dir, "dir", ".cluster", "`directory` of the bundle")
	flags.StringVar(&c.program, "program", "bin/ticketing", "the server's program `file`")
	port := flags.Int("port", 5225, "client `port` of the first node of a new cluster")
	fresh := flags.Bool("fresh", false, "delete the cluster's data and start a new one")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if err := c.load(*port, *fresh); err != nil {
		return err
	}
	for _, n := range c.spec.Nodes {
		if err := c.start(ctx, n.ID); err != nil {
			return err
		}
	}
	ready := make(chan error, 1)
	go func() { ready <- c.awaitLeader(ctx) }()
	commands := make(chan string)
	go func() { // runs until the process exits, because a read from a terminal can't be interrupted
		for lines := bufio.NewScanner(in); lines.Scan(); {
			commands <- strings.TrimSpace(lines.Text())
		}
	}()
	for stopping := ctx.Done(); ; {
		select {
		case err := <-ready:
			if err != nil && ctx.Err() == nil {
				fmt.Fprintf(out, "no leader after %s: the log above says why\n", electionTimeout)
			}
			c.help()
		case id := <-c.ended:
			fmt.Fprintf(out, "%s has ended (%s)\n", id, c.running[id].ProcessState)
			delete(c.running, id)
		case line := <-commands:
			if err := c.execute(ctx, line); err != nil {
				fmt.Fprintln(out, err)
			}
		case <-stopping:
			stopping = nil
		}
		if len(c.running) > 0 {
			continue
		}
		if ctx.Err() == nil {
			return errors.New("all nodes have ended: the log above says why")
		}
		return nil
	}
}

// load loads the existing bundle or creates a new one. fresh deletes the data of an existing cluster.
func (c *cluster) load(port int, fresh bool) (err error) {
	kept, err := deploy.Load(c.dir)
	if err == nil && len(kept.Files) > 0 {
		if c.spec, err = kept.Spec(); err != nil || !fresh {
			if c.bundle = kept; err != nil || c.spec.HTTP {
				return err
			}
			return c.render(kept)
		}
		for _, n := range c.spec.Nodes {
			if err := os.RemoveAll(c.path("nodes", n.ID, "data")); err != nil {
				return err
			}
		}
	} else if err != nil && !os.IsNotExist(err) {
		return err
	}
	c.spec = deploy.Spec{
		Name: "dev", ClientTLS: deploy.ClientTLS{Mode: deploy.TLSOff}, Nodes: []deploy.Node{node(1, port), node(2, port), node(3, port)},
		Clients: []deploy.Client{{Name: "app"}}, Admins: []deploy.Admin{{Name: "admin", Role: "admin"}},
	}
	return c.render(nil)
}

// render writes the bundle, with the HTTP API on. It keeps the keys and tokens of an earlier one, which may be nil.
func (c *cluster) render(earlier *deploy.Bundle) (err error) {
	c.spec.HTTP = true
	if c.bundle, err = deploy.Render(c.spec, deploy.Options{Keep: earlier}); err != nil {
		return err
	}
	return c.bundle.Write(c.dir)
}

// node returns the configuration of node n, counted from 1. port is the client port of the first node.
func node(n, port int) deploy.Node {
	port += (n - 1) * portStep
	return deploy.Node{ID: "n" + strconv.Itoa(n), Hosts: []string{"127.0.0.1"}, DataDir: "data", ClientPort: port, RaftPort: port + 1, AdminPort: port + 55}
}

func (c *cluster) path(parts ...string) string {
	return filepath.Join(append([]string{c.dir}, parts...)...)
}

// start starts a node. It prints the node's log with the ID of the node before each line.
func (c *cluster) start(ctx context.Context, id string) error {
	cmd := exec.CommandContext(ctx, c.program, "serve", "--config", c.path("nodes", id, "ticketing.toml"))
	// Ctrl-C in a terminal also signals the node directly. The node counts a repeated signal as one.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = stopTimeout
	read, write := io.Pipe()
	cmd.Stdout, cmd.Stderr = write, write
	if err := cmd.Start(); err != nil {
		return err
	}
	c.running[id] = cmd
	go func() {
		cmd.Wait() // run prints its ProcessState
		write.Close()
	}()
	go func() {
		lines := bufio.NewScanner(read)
		lines.Buffer(nil, maxLine)
		for lines.Scan() {
			fmt.Fprintf(c.out, "%s | %s\n", id, lines.Text())
		}
		c.ended <- id
	}()
	return nil
}

// execute executes a command from the terminal. See help for the commands.
func (c *cluster) execute(ctx context.Context, line string) error {
	for _, n := range c.spec.Nodes {
		switch cmd := c.running[n.ID]; {
		case n.ID != line:
		case cmd != nil:
			return cmd.Process.Kill()
		default:
			return c.start(ctx, line)
		}
	}
	if line != "add" {
		c.help()
		return nil
	}
	n := node(len(c.spec.Nodes)+1, c.spec.Nodes[0].ClientPort)
	change, err := deploy.AddNode(c.bundle, n, deploy.Options{})
	if err != nil {
		return err
	}
	if err := change.Bundle.Write(c.dir); err != nil {
		return err
	}
	c.bundle, c.spec.Nodes = change.Bundle, append(c.spec.Nodes, n)
	if err := c.start(ctx, n.ID); err != nil {
		return err
	}
	fmt.Fprintf(c.out, "Add it to the cluster, and give it a vote when \"members list\" shows it as healthy:\n\n"+
		"    %s members add %s --raft 127.0.0.1:%d --client 127.0.0.1:%d --admin 127.0.0.1:%d --config %s\n    %[1]s members promote %[2]s --config %[6]s\n\n",
		c.program, n.ID, n.RaftPort, n.ClientPort, n.AdminPort, c.path("nodes/n1/ticketing.toml"))
	return nil
}

// addrs returns the client addresses of all nodes.
func (c *cluster) addrs() (list []string) {
	for _, n := range c.spec.Nodes {
		list = append(list, fmt.Sprintf("127.0.0.1:%d", n.ClientPort))
	}
	return list
}

// awaitLeader waits until the cluster has a leader that serves clients.
func (c *cluster) awaitLeader(ctx context.Context) error {
	broker, err := client.New(client.Config{Addrs: c.addrs(), TokenFile: c.path("clients/app/token")})
	if err != nil {
		return err
	}
	defer broker.Close()
	ctx, cancel := context.WithTimeout(ctx, electionTimeout)
	defer cancel()
	return broker.WaitReady(ctx)
}

// help prints how to use the cluster, and the commands of execute.
func (c *cluster) help() {
	var urls []string
	for _, n := range c.spec.Nodes {
		urls = append(urls, fmt.Sprintf("http://127.0.0.1:%d", n.ClientPort+2))
	}
	fmt.Fprintf(c.out, `
  In another terminal, in this directory:

    export TICKETING_ADDR=%[3]s
    export TICKETING_URL=%[6]s
    export TICKETING_TOKEN_FILE=%[2]s/clients/app/token
    %[1]s acquire order-42 --lease 250s        prints the fencing token, TOKEN below
    %[1]s release order-42 TOKEN
    %[1]s bench --duration 10s
    %[1]s members list --config %[2]s/nodes/n1/ticketing.toml
    sed 's/^/Authorization: Bearer /' $TICKETING_TOKEN_FILE | curl -H @- %[5]s/v1/acquire --json '{"key": "order-43"}'

  The console: %[4]s/   Sign in with the token in %[2]s/admins/admin/admin-token

  In this terminal, each with Enter:

    n1        kill the node n1, or start it again; the others go on
    add       start another node
    Ctrl-C    stop all nodes; their data stays (-fresh deletes it)

`, c.program, c.dir, strings.Join(c.addrs(), ","), c.spec.Console(), urls[0], strings.Join(urls, ","))
}
