// Command peers benchmarks Ticketing and other lock services (Redis, etcd and ZooKeeper) with the same
// loop. The scripts in this directory run it, and README.md explains the results. Start reading at
// measure.
//
// It is a separate module, so that Ticketing doesn't depend on the clients of the other systems.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"time"
)

const usage = `Usage:
  peers run [flags]      measure one system and print one line of JSON
  peers echo ADDR        run the floor: an echo server
  peers floor ADDR FILE  run the durable floor: an echo server that syncs to a new FILE
  peers idle TIME PIDS   print what some processes use in TIME, as one line of JSON
  peers repeat N COMMAND...
                         run a command N times and print its medians as one line of JSON
  peers ports N          print N free loopback addresses
  peers leader ADDRS     wait for the leader of a cluster and print its address
  peers etcd-leader ADDRS
                         the same for etcd
  peers stall PEER ADDRS PID
                         kill the leader PID while six clients share a key, and print
                         the longest time without a grant in seconds
  peers observe ADDRS N  print the milliseconds until N observers know a new holder, ten times
  peers ready ADDRS      print the seconds until a client has acquired and released a lock
  peers hold ADDRS N     acquire N keys with the longest lease, and don't release them
  peers collector ADDR [-hang]
                         receive traces until interrupted, then print the number of
                         bytes; with -hang, never answer
  peers consoles ADDR CREDENTIAL N
                         connect N consoles to an admin server until interrupted;
                         CREDENTIAL is a file
  peers table FILE       print recorded measurements as Markdown tables
`

func main() {
	log.SetFlags(0)
	log.SetPrefix("peers: ")
	if err := command(os.Args[1:], os.Stdout); err != nil {
		log.Fatal(err)
	}
}

func command(args []string, out io.Writer) error {
	if len(args) == 0 {
		args = []string{"help"}
	}
	switch name, args := args[0], args[1:]; {
	case name == "help":
		_, err := io.WriteString(out, usage)
		return err
	case name == "run":
		return runCommand(args, out)
	case name == "echo" && len(args) == 1:
		return serveEcho(args[0])
	case name == "floor" && len(args) == 2:
		return serveFloor(args[0], args[1])
	case name == "idle" && len(args) == 2:
		return printIdle(args[0], split(args[1]), out)
	case name == "repeat" && len(args) >= 2:
		return printRepeated(args[0], args[1:], out)
	case name == "ports" && len(args) == 1:
		return printFreePorts(args[0], out)
	case name == "leader" && len(args) == 1:
		return printLeader(split(args[0]), out)
	case name == "etcd-leader" && len(args) == 1:
		return printEtcdLeader(split(args[0]), out)
	case name == "stall" && len(args) == 3:
		return printStall(args[0], split(args[1]), args[2], out)
	case name == "observe" && len(args) == 2 && printObserved != nil:
		return printObserved(split(args[0]), args[1], out)
	case name == "ready" && len(args) == 1:
		return printReady(split(args[0]), out)
	case name == "hold" && len(args) == 2:
		return holdKeys(split(args[0]), args[1])
	case name == "collector" && len(args) == 1:
		return serveCollector(args[0], false, out)
	case name == "collector" && len(args) == 2 && args[1] == "-hang":
		return serveCollector(args[0], true, out)
	case name == "consoles" && len(args) == 3:
		return watchConsoles(args[0], args[1], args[2], out)
	case name == "table" && len(args) == 1:
		return tableCommand(args[0], out)
	}
	return fmt.Errorf("unknown command %q; see peers help", strings.Join(args, " "))
}

// printObserved is nil in a build with the released library.
var printObserved func(addrs []string, count string, out io.Writer) error

func split(addrs string) []string { return strings.Split(addrs, ",") }

// peers are the systems that can be measured.
var peers = map[string]opener{
	"echo":      openEcho,
	"ticketing": openTicketing,
	"acquire":   openAcquire,
	"hold":      openHold,
	"http":      openHTTP,
	"redis":     openRedis,
	"etcd":      openEtcd,
	"etcd-rw":   openEtcdRW,
	"zookeeper": openZooKeeper,
}

// timeout is the limit for everything but the measured time itself, such as connecting and the last
// pairs.
const timeout = 30 * time.Second

func runCommand(args []string, out io.Writer) error {
	flags := flag.NewFlagSet("run", flag.ContinueOnError)
	peer := flags.String("peer", "ticketing", "echo, ticketing, http, redis, etcd, etcd-rw, zookeeper, or the Go library's acquire or hold")
	addr := flags.String("addr", "127.0.0.1:5225", "comma-separated addresses")
	workers := flags.Int("workers", 16, "concurrent workers, each with a connection of its own")
	share := flags.Bool("shared", false, "with acquire or hold: all workers share one broker")
	keys := flags.Int("keys", 0, "keys shared by all workers; 0 gives each worker its own")
	reads := flags.Int("reads", 0, "with hold or etcd-rw: percentage of pairs with a shared lock")
	length := flags.Duration("time", 5*time.Second, "measured time, after a warm-up of a fifth of it")
	server := flags.Int("server", 0, "PID of the server, to measure its processor time, thread switches and system calls")
	admin := flags.String("admin", "", "admin address of a Ticketing server, to count its allocations and entries")
	flags.Func("ca", "with ticketing, http or redis: use TLS, and trust the certificates in this PEM file", trust)
	if err := flags.Parse(args); err != nil {
		return err
	}
	open, ok := peers[*peer]
	if !ok {
		return fmt.Errorf("unknown peer %q", *peer)
	}
	if *share {
		open = shared(open)
	}
	if *workers < 1 || *keys < 0 || *length <= 0 {
		return errors.New("workers and time must be positive, and keys not negative")
	}
	if *reads < 0 || *reads > 100 {
		return errors.New("reads must be between 0 and 100")
	}
	ctx, cancel := context.WithTimeout(context.Background(), *length*6/5+timeout)
	defer cancel()
	m, err := measure(ctx, open, split(*addr), load{*workers, *keys, *length, *server, *admin, *reads})
	if err != nil {
		return fmt.Errorf("%s: %w", *peer, err)
	}
	m.Peer = *peer
	if err := json.NewEncoder(out).Encode(m); err != nil {
		return err
	}
	if m.DoubleGrants > 0 {
		return fmt.Errorf("%s: a key was held twice at once, %d times", *peer, m.DoubleGrants)
	}
	return nil
}

// The range for printFreePorts is below the ports that the kernel uses for outgoing connections.
// Otherwise, a connection could take the port of a server that is being restarted.
const lowestPort, highestPort = 10000, 19000

// printFreePorts prints loopback addresses with unused ports, for servers that can't choose a port
// themselves. It keeps all of them open until the end, so that they differ.
func printFreePorts(count string, out io.Writer) error {
	var n int
	if _, err := fmt.Sscan(count, &n); err != nil {
		return fmt.Errorf("number of ports %q: %w", count, err)
	}
	first := rand.IntN(highestPort - lowestPort)
	for i := 0; n > 0; i++ {
		if i > highestPort-lowestPort {
			return errors.New("no free ports")
		}
		port := lowestPort + (first+i)%(highestPort-lowestPort)
		listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			continue
		}
		defer listener.Close()
		fmt.Fprintln(out, listener.Addr())
		n--
	}
	return nil
}
