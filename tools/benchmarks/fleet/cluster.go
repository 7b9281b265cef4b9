package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/client"
)

const (
	nodeCount = 3
	// commandTime limits each command, and the start of a cluster.
	commandTime = 10 * time.Minute
	// firstPort is below the ports of outgoing connections, so none of those takes the port of a node that restarts.
	firstPort, lastPort = 10000, 19000
)

// cluster is a generated bundle with TLS and default limits, and the processes of its nodes.
type cluster struct {
	program, dir string
	nodes        [nodeCount]*exec.Cmd // nil while it doesn't run
	peakMemory   int                  // of the processes that have ended, in MiB
}

// startCluster starts a new cluster whose chat and pager are at a URL. The caller must call stop, also after an error.
func startCluster(ctx context.Context, program, dir, receivers string) (*cluster, error) {
	c := &cluster{program: program, dir: dir}
	err := c.generate(ctx, receivers)
	for i := 0; i < nodeCount && err == nil; i++ {
		err = c.start(i)
	}
	if err != nil {
		return c, err
	}
	return c, c.awaitLeader(ctx)
}

// generate writes the bundle. Only one that exists can take the files of receivers.
func (c *cluster) generate(ctx context.Context, receivers string) error {
	first, err := freePorts(4 * nodeCount)
	if err != nil {
		return err
	}
	spec := "name = 'fleet'\nhttp = true\n[client_tls]\nmode = 'generated'\n[[client]]\nname = 'app'\n[[admin]]\nname = 'admin'\nrole = 'admin'\n"
	for i := range nodeCount {
		port := first + 4*i
		spec += fmt.Sprintf("[[node]]\nid = '%s'\nhosts = ['127.0.0.1']\ndata_dir = 'data'\n", nodeID(i))
		spec += fmt.Sprintf("client_port = %d\nraft_port = %d\nhttp_port = %d\nadmin_port = %d\n", port, port+1, port+2, port+3)
	}
	err = os.WriteFile(c.dir+".toml", []byte(spec), 0o600)
	if err != nil {
		return err
	}
	_, err = c.command(ctx, "generate", "render", c.dir+".toml", "--out", c.dir)
	if err != nil {
		return err
	}

	spec += "[[settings.webhook.receiver]]\nname = 'pager'\nformat = 'pagerduty'\nrouting_key_file = 'webhook-key'\nurl_file = 'webhook-pager'\n"
	files := map[string]string{
		"cluster.toml": spec, "webhook-url": receivers + chatPath, "webhook-pager": receivers + pagerPath, "webhook-key": strings.Repeat("0", 32),
	}
	for name, text := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o600))
	}
	if err != nil {
		return err
	}
	_, err = c.command(ctx, "generate", "render", c.dir)
	return err
}

func nodeID(i int) string { return fmt.Sprint("n", i) }

// freePorts returns the first of some consecutive ports that nobody listens on.
func freePorts(count int) (first int, err error) {
	first = firstPort
	for port := firstPort; port < lastPort; port++ {
		listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
		if err != nil {
			first = port + 1
			continue
		}
		listener.Close()
		if port-first+1 == count {
			return first, nil
		}
	}
	return 0, errors.New("no free ports")
}

func (c *cluster) clientFile() string { return filepath.Join(c.dir, "clients/app/client.json") }

func (c *cluster) start(i int) error {
	log, err := os.OpenFile(filepath.Join(c.dir, nodeID(i)+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	node := exec.Command(c.program, "serve", "--config", filepath.Join(c.dir, "nodes", nodeID(i), "ticketing.toml"))
	node.Stdout, node.Stderr = log, log
	err = node.Start()
	if err == nil {
		c.nodes[i] = node
	}
	return err
}

func (c *cluster) kill(i int) {
	node := c.nodes[i]
	if node == nil {
		return
	}
	c.peakMemory = max(c.peakMemory, peakMemoryOf(node.Process.Pid))
	_ = node.Process.Kill() // it may have ended by itself
	_ = node.Wait()         // reports the signal
	c.nodes[i] = nil
}

var highWaterMark = regexp.MustCompile(`VmHWM:\s*(\d+) kB`)

// peakMemoryOf returns MiB. The figure of wait(2) would include the memory that this process had at the fork.
func peakMemoryOf(pid int) int {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	mark := highWaterMark.FindSubmatch(status)
	if mark == nil { // the node has died, which misses the goal
		return math.MaxInt
	}
	kilobytes, _ := strconv.Atoi(string(mark[1])) // it has only digits
	return kilobytes >> 10
}

func (c *cluster) stop() {
	for i := range c.nodes {
		c.kill(i)
	}
}

func (c *cluster) awaitLeader(ctx context.Context) error {
	broker, err := client.New(client.Config{ClientFile: c.clientFile()})
	if err != nil {
		return err
	}
	defer broker.Close()
	ctx, cancel := context.WithTimeout(ctx, commandTime)
	defer cancel()
	return broker.WaitReady(ctx)
}

func (c *cluster) command(ctx context.Context, args ...string) (output string, err error) {
	ctx, cancel := context.WithTimeout(ctx, commandTime)
	defer cancel()
	out, err := exec.CommandContext(ctx, c.program, args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("ticketing %v: %w: %s", args, err, out)
	}
	return string(out), nil
}

func (c *cluster) admin(ctx context.Context, args ...string) (output string, err error) {
	return c.command(ctx, append(args, "--bundle", c.dir)...)
}

var leaderRow = regexp.MustCompile(`(?m)^n(\d) .*\bleader\b`)

func (c *cluster) leader(ctx context.Context) (int, error) {
	members, err := c.admin(ctx, "members", "list")
	if err != nil {
		return 0, err
	}
	row := leaderRow.FindStringSubmatch(members)
	if row == nil {
		return 0, fmt.Errorf("no leader among:\n%s", members)
	}
	return strconv.Atoi(row[1])
}

// idleLoad is the processor time per second of nodes without clients.
type idleLoad struct{ leader, follower time.Duration }

// measureIdle begins after a rest.
func (c *cluster) measureIdle(ctx context.Context, rest, length time.Duration) (load idleLoad, err error) {
	leader, err := c.leader(ctx)
	if err != nil {
		return load, err
	}
	err = sleepUntil(ctx, time.Now().Add(rest))
	before, beforeErr := c.processorTimes()
	err = errors.Join(err, beforeErr, sleepUntil(ctx, time.Now().Add(length)))
	after, afterErr := c.processorTimes()
	for i := range after {
		perSecond := time.Duration(float64(after[i]-before[i]) / length.Seconds())
		if i == leader {
			load.leader = perSecond
		} else {
			load.follower += perSecond / (nodeCount - 1)
		}
	}
	return load, errors.Join(err, afterErr)
}

func (c *cluster) processorTimes() (times [nodeCount]time.Duration, err error) {
	for i, node := range c.nodes {
		clock := int32(^node.Process.Pid<<3 | 2) // as clock_getcpuclockid(3) makes it
		var t unix.Timespec
		err = errors.Join(err, unix.ClockGettime(clock, &t))
		times[i] = time.Duration(t.Nano())
	}
	return times, err
}
