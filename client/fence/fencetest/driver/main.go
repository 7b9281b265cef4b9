// Driver lets the runner of the libraries' table of cases use the Go library. clients/cases/README.md specifies its
// commands. It is in this module because it needs the database drivers.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/client"
)

// maxQueued is the number of commands that may wait for one ID.
const maxQueued = 16

// actor is a hold or a transaction.
type actor struct {
	id       string
	commands chan []string
	cancel   context.CancelFunc
}

// tickets has the locks of each hold that has started, by its ID.
var tickets sync.Map

func main() {
	broker := connect(configFromVariables())
	actors := map[string]*actor{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		id, rest, _ := strings.Cut(lines.Text(), " ")
		command := strings.Fields(rest)
		switch a := actors[id]; {
		case a == nil:
			actors[id] = start(id, broker, command)
		case command[0] == "cancel":
			a.cancel()
		default:
			a.commands <- command
		}
	}
}

func start(id string, broker *client.Broker, command []string) *actor {
	ctx, cancel := context.WithCancel(context.Background())
	a := &actor{id, make(chan []string, maxQueued), cancel}
	switch command[0] {
	case "hold":
		go a.hold(ctx, broker, command)
	case "begin", "connect":
		go a.transact(ctx, command)
	}
	return a
}

func (a *actor) print(words ...string) {
	fmt.Println(a.id, strings.ReplaceAll(strings.Join(words, " "), "\n", " "))
}

// configFromVariables leaves TICKETING_CLIENT_FILE to the library.
func configFromVariables() client.Config {
	addrs := os.Getenv("TICKETING_ADDR")
	if addrs == "" {
		return client.Config{}
	}
	return client.Config{
		Addrs:     strings.Split(addrs, ","),
		TokenFile: os.Getenv("TICKETING_TOKEN_FILE"),
		TLS:       client.TLS{Mode: client.TLSCA, CAFile: os.Getenv("TICKETING_CA")},
	}
}

// brokers has a function for each file of the option "client", which returns that file's only broker.
var brokers sync.Map

func brokerOf(file string) *client.Broker {
	open := sync.OnceValue(func() *client.Broker { return connect(client.Config{ClientFile: file}) })
	first, _ := brokers.LoadOrStore(file, open)
	return first.(func() *client.Broker)()
}

func connect(config client.Config) *client.Broker {
	config.Logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	broker, err := client.New(config)
	if err != nil {
		log.Fatal(err)
	}
	return broker
}
