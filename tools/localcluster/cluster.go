//go:build unix

package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/ticketing-io/ticketing/deploy"
)

const (
	// stopTimeout is longer than the 15 s that a node allows for its own shutdown.
	stopTimeout = 17 * time.Second
	// commandTimeout is the time for one admin command.
	commandTimeout = 20 * time.Second
	// maxLine is the longest line of a log in bytes.
	maxLine = 1 << 20
	// keptLines is how many of a node's last log lines explain why it ended.
	keptLines = 5
	// portStep is the distance between the ports of two nodes.
	portStep = 10
	// The distances of a node's other ports from its client port.
	raftOffset, httpOffset, adminOffset = 1, 2, 55
)

// cluster is a bundle and the processes of its nodes. Only one goroutine may start nodes and receive from ended.
type cluster struct {
	dir, program string
	bundle       *deploy.Bundle
	spec         deploy.Spec
	group        *group
	env          []string  // of the nodes and commands; nil is this program's own
	log          io.Writer // receives the nodes' logs

	running map[string]*process // by node
	ended   chan *process       // its receiver must call forget
}

// process is one start of a node.
type process struct {
	id   string
	cmd  *exec.Cmd
	last []string // the end of its log, which may be read once it has ended
}

func newCluster(dir, program string, g *group, log io.Writer) *cluster {
	return &cluster{dir: dir, program: program, group: g, log: log, running: map[string]*process{}, ended: make(chan *process)}
}

// newSpec describes a cluster of three nodes on loopback. port is the client port of the first node.
func newSpec(name, client string, port int) deploy.Spec {
	return deploy.Spec{
		Name: name, ClientTLS: deploy.ClientTLS{Mode: deploy.TLSOff}, Nodes: []deploy.Node{node(1, port), node(2, port), node(3, port)},
		Clients: []deploy.Client{{Name: client}}, Admins: []deploy.Admin{{Name: "admin", Role: "admin"}},
	}
}

// node returns the configuration of node n, counted from 1. port is the client port of the first node.
func node(n, port int) deploy.Node {
	port += (n - 1) * portStep
	return deploy.Node{
		ID: "n" + strconv.Itoa(n), Hosts: []string{"127.0.0.1"}, DataDir: "data",
		ClientPort: port, RaftPort: port + raftOffset, AdminPort: port + adminOffset,
	}
}

// portsOf returns all ports on which a node listens.
func portsOf(n deploy.Node) []int {
	return []int{n.ClientPort, n.RaftPort, n.ClientPort + httpOffset, n.AdminPort}
}

func loopback(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

// checkPorts fails if one of the nodes couldn't listen. advice says what to do about a port that is in use.
func checkPorts(nodes []deploy.Node, advice string) error {
	for _, n := range nodes {
		for _, port := range portsOf(n) {
			listener, err := net.Listen("tcp", loopback(port))
			if errors.Is(err, syscall.EADDRINUSE) {
				return fmt.Errorf("port %d is already in use.\n%s", port, advice)
			}
			if err != nil {
				return err
			}
			listener.Close()
		}
	}
	return nil
}

// render writes the bundle, with the HTTP API on. It keeps the keys and tokens of an earlier one, which may be nil.
func (c *cluster) render(earlier *deploy.Bundle) (err error) {
	c.spec.HTTP = true
	c.bundle, err = deploy.Render(c.spec, deploy.Options{Keep: earlier})
	if err != nil {
		return err
	}
	return c.bundle.Write(c.dir)
}

func (c *cluster) path(parts ...string) string {
	return filepath.Join(append([]string{c.dir}, parts...)...)
}

func (c *cluster) configOf(id string) string { return c.path("nodes", id, "ticketing.toml") }

// addrs returns the client addresses of all nodes.
func (c *cluster) addrs() (list []string) {
	for _, n := range c.spec.Nodes {
		list = append(list, loopback(n.ClientPort))
	}
	return list
}

// command returns a command that runs in the cluster's process group and environment.
func (c *cluster) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = c.env
	cmd.WaitDelay = stopTimeout
	c.group.add(cmd)
	return cmd
}

// startMissing starts each node that isn't running.
func (c *cluster) startMissing(ctx context.Context) error {
	for _, n := range c.spec.Nodes {
		if c.running[n.ID] != nil {
			continue
		}
		err := c.start(ctx, n.ID)
		if err != nil {
			return err
		}
	}
	return nil
}

// start starts a node, which shuts down when ctx ends.
func (c *cluster) start(ctx context.Context, id string) error {
	cmd := c.command(ctx, c.program, "serve", "--config", c.configOf(id))
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	read, write := io.Pipe()
	cmd.Stdout, cmd.Stderr = write, write
	err := cmd.Start()
	if err != nil {
		return err
	}
	p := &process{id: id, cmd: cmd}
	c.running[id] = p
	go func() {
		cmd.Wait() // the result is in its ProcessState
		write.Close()
	}()
	go func() {
		p.copyLog(read, c.log)
		c.ended <- p
	}()
	return nil
}

// copyLog copies the node's log until it ends, with the node's ID before each line.
func (p *process) copyLog(from io.Reader, to io.Writer) {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		line := p.id + " | " + lines.Text()
		fmt.Fprintln(to, line)
		p.last = append(p.last, line)
		p.last = p.last[max(0, len(p.last)-keptLines):]
	}
	io.Copy(io.Discard, from) // after a line that was too long
}

// forget notes that a process has ended.
func (c *cluster) forget(p *process) { delete(c.running, p.id) }

// awaitEnd waits until all nodes have ended.
func (c *cluster) awaitEnd() {
	for len(c.running) > 0 {
		c.forget(<-c.ended)
	}
}

// admin runs an admin command against a node, and returns its output.
func (c *cluster) admin(ctx context.Context, id string, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	cmd := c.command(ctx, c.program, append(args, "--config", c.configOf(id))...)
	var message bytes.Buffer
	cmd.Stderr = &message
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("ticketing %s: %w: %s", args[0], err, bytes.TrimSpace(message.Bytes()))
	}
	return out, nil
}
