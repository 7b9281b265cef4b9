// Command benchmarks measures Ticketing and other lock services (Redis, etcd and PostgreSQL) with the same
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

const usage = `Usage: benchmarks COMMAND

  run [flags]            measure one system and print one line of JSON
  repeat N COMMAND...    run a command N times and print its median time in milliseconds
  ports N                print N free loopback addresses
  leader ADDRS           wait for the leader of a cluster and print its address
  etcd-leader ADDRS      the same for etcd
  stall PEER ADDRS PID   kill the leader PID while six clients share a key, and print
                         the longest time without a grant in seconds
  ready ADDRS            print the seconds until a client has acquired and released a lock
  hold ADDRS N           acquire N keys with the longest lease, and don't release them
  latency quiet|arrivals|slow-disk [flags]
                         measure one round of latency.sh, and print its figures as JSON
  first PEER ADDRS       print the milliseconds until a new client has its first lock
  relay ROUND-TRIP ADDR...
                         forward each address to its port at 127.0.0.2, with a delay
  table FILE             print recorded measurements as Markdown tables

With TICKETING_CLIENT_FILE, all clients use TLS and trust the CA in that file.
`

func main() {
	log.SetFlags(0)
	log.SetPrefix("benchmarks: ")
	err := readClientFile()
	if err == nil {
		err = command(os.Args[1:], os.Stdout)
	}
	if err != nil {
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
	case name == "ready" && len(args) == 1:
		return printReady(split(args[0]), out)
	case name == "hold" && len(args) == 2:
		return holdKeys(split(args[0]), args[1])
	case name == "latency" && len(args) >= 1:
		return latencyCommand(args[0], args[1:], out)
	case name == "first" && len(args) == 2:
		return printFirstLock(args[0], split(args[1]), out)
	case name == "relay" && len(args) >= 2:
		return relayCommand(args[0], args[1:])
	case name == "table" && len(args) == 1:
		return tableCommand(args[0], out)
	}
	return fmt.Errorf("unknown command %q; see benchmarks help", strings.Join(args, " "))
}

func split(addrs string) []string { return strings.Split(addrs, ",") }

// peers are the systems that can be measured.
var peers = map[string]opener{
	"ticketing": openTicketing,
	"acquire":   openAcquire,
	"hold":      openHold,
	"http":      openHTTP,
	"redis":     openRedis,
	"etcd":      openEtcd,

	"postgres":       openPostgres(advisoryLock),
	"postgres-token": openPostgres(advisoryLockWithToken),
}

// timeout is the limit for everything but the measured time itself, such as connecting and the last
// pairs.
const timeout = 30 * time.Second

func runCommand(args []string, out io.Writer) error {
	flags := flag.NewFlagSet("run", flag.ContinueOnError)
	peer := flags.String("peer", "ticketing", "ticketing, http, redis, etcd, postgres, postgres-token, or the Go library's acquire or hold")
	addr := flags.String("addr", "127.0.0.1:5225", "comma-separated addresses")
	workers := flags.Int("workers", 16, "concurrent workers, each with a connection of its own")
	share := flags.Bool("shared", false, "with acquire or hold: all workers share one broker")
	keys := flags.Int("keys", 0, "keys shared by all workers; 0 gives each worker its own")
	length := flags.Duration("time", 5*time.Second, "measured time, after a warm-up of a fifth of it")
	server := flags.Int("server", 0, "PID of the server, to measure its processor time")
	admin := flags.String("admin", "", "admin address of a Ticketing server, to count its allocations")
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
	ctx, cancel := context.WithTimeout(context.Background(), *length*6/5+timeout)
	defer cancel()
	m, err := measure(ctx, open, split(*addr), load{*workers, *keys, *length, *server, *admin})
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
