//go:build e2e

package client_test

import (
	"bytes"
	"context"
	"log/slog"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// exampleAddr is replaced in each example, so that it connects only to a server of the test.
const exampleAddr = `"127.0.0.1:5225"`

var (
	exampleKeys = []string{"nightly-import", "hourly-report", "order-42", "key"}
	takesLock   = regexp.MustCompile(`(?i)\.(hold|acquire)\(`)
	didWork     = regexp.MustCompile(`token \d+|unlock returns <nil>`)
	// noAnswer is the error of a wait that has ended before the server's last answer arrived.
	noAnswer = regexp.MustCompile(`timeout|outcome unknown`)
)

// goSupport is compiled with each Go example.
const goSupport = `package main

import "os"

var testAddr = os.Getenv("ADDR")
`

// wrapperProgram is completed by the guide's replacement for redsync. Its second round shows that the first has released the lock.
const wrapperProgram = `package main

import ("context"; "errors"; "log"; "time"; "github.com/ticketing-io/ticketing/client")

func main() {
	broker, _ := client.Connect(` + exampleAddr + `)
	for range 2 {
		ok, unlock, err := Locker{broker}.TryLock(context.Background(), "order-42")
		if err != nil {
			log.Fatal(err)
		}
		if !ok {
			log.Fatal("another process has the lock")
		}
		log.Print("unlock returns ", unlock())
	}
}
`

var wrapperExample = regexp.MustCompile("(?s)## Replace redsync.*?(type Locker .*?)```")

func TestGoExamplesNeverSkipWorkInSilence(t *testing.T) {
	t.Parallel()
	sources := findExamples(t, "go", "acquire.go")
	wrapper := wrapperExample.FindStringSubmatch(load(t, "../docs/libraries/go-library.md"))
	if wrapper == nil {
		t.Fatal("the guide's replacement for redsync is missing")
	}
	sources[wrapperProgram+wrapper[1]] = "the replacement for redsync"
	testExamples(t, sources, func(dir, source string) {
		main := save(t, dir, "main.go", strings.ReplaceAll(source, exampleAddr, "testAddr"))
		testenv.Run(t, "", nil, "go", "build", "-o", filepath.Join(dir, "main"), main, save(t, dir, "support.go", goSupport))
	})
}

func TestRustExamplesNeverSkipWorkInSilence(t *testing.T) {
	t.Parallel()
	sources := findExamples(t, "rust", "acquire.rs")
	sources[load(t, "../clients/rust/examples/first_lock.rs")] = "first_lock.rs"
	testExamples(t, sources, func(dir, source string) {
		main := save(t, dir, "main.rs", strings.ReplaceAll(source, exampleAddr, `std::env::var("ADDR").unwrap()`))
		testenv.Rustc(t, "--out-dir", dir, main)
	})
}

// findExamples maps each program that acquires a lock, in the documents and in a bundle, to its file.
func findExamples(t *testing.T, language, generated string) map[string]string {
	bundle, err := deploy.Render(deploy.Spec{
		Name: "locks", ClientTLS: deploy.ClientTLS{Mode: deploy.TLSOff}, Nodes: []deploy.Node{{ID: "a", Hosts: []string{"127.0.0.1"}}},
		Clients: []deploy.Client{{Name: "app"}}, Admins: []deploy.Admin{{Name: "ops", Role: "admin"}},
	}, deploy.Options{})
	if err != nil {
		t.Fatal(err)
	}
	sources := map[string]string{string(bundle.File("clients/app/" + generated)): generated}
	block := regexp.MustCompile("(?s)```" + language + "[^\n]*\n(.*?)```")
	documents, _ := filepath.Glob("../docs/*/*.md")
	for _, name := range append(documents, "../clients/rust/README.md") {
		for _, match := range block.FindAllStringSubmatch(load(t, name), -1) {
			isUnitTest := strings.Contains(match[1], "ticketing::testing") // it has its own server
			if takesLock.MatchString(match[1]) && !isUnitTest {
				sources[match[1]] = name
			}
		}
	}
	if len(sources) == 1 { // the bundle's
		t.Fatalf("found only the examples of %v", slices.Collect(maps.Values(sources)))
	}
	return sources
}

// testExamples builds each program as dir/main. It runs them all at once, because they mostly wait.
func testExamples(t *testing.T, sources map[string]string, build func(dir, source string)) {
	var running sync.WaitGroup
	defer running.Wait()
	for source, name := range sources {
		if !strings.Contains(source, exampleAddr) {
			t.Fatalf("%s: the example must use %s", name, exampleAddr)
		}
		dir := t.TempDir()
		build(dir, source)
		save(t, dir, "token", "")
		for situation, reason := range map[string]string{"free": "", "held": "another ", "full": "server busy", "down": "not connected"} {
			addr := serverThatIs(t, situation)
			running.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
				defer cancel()
				cmd := exec.CommandContext(ctx, "./main")
				cmd.Dir, cmd.Env = dir, append(os.Environ(), "ADDR="+addr)
				out, err := cmd.CombinedOutput()
				free, held := situation == "free", situation == "held"
				isUnanswered := situation != "down" && err != nil && noAnswer.Match(out)
				saysWhy := bytes.Contains(out, []byte(reason)) || isUnanswered
				if ctx.Err() != nil || didWork.Match(out) != free || !saysWhy ||
					!held && ((err == nil) != free || bytes.Contains(out, []byte("another process"))) {
					t.Errorf("%s, %s: %v\n%s", name, situation, err, out)
				}
			})
		}
	}
}

// serverThatIs returns the address of a server that is free, held, full or down.
func serverThatIs(t *testing.T, situation string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr, limits, keys := listener.Addr().String(), service.DefaultLimits(), exampleKeys
	switch situation {
	case "down": // the client's end of a connection: it refuses others, and no server can take its port
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close(); listener.Close() })
		return conn.LocalAddr().String()
	case "full":
		limits.Keys, keys = 1, []string{"filler"}
	case "free":
		keys = nil
	}
	locks := service.New(local.New(1), service.Config{Limits: limits})
	port := server.New(locks, server.Config{MaxConnections: 64, Logger: slog.New(slog.DiscardHandler), Durable: true})
	go port.Serve(listener)
	broker, err := client.Connect(addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { broker.Close(); port.Shutdown(t.Context()); locks.Close() })
	for _, key := range keys {
		if _, err := broker.Acquire(t.Context(), key, time.Minute, 250*time.Second, 0); err != nil {
			t.Fatal(err)
		}
	}
	return addr
}

func load(t *testing.T, name string) string {
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func save(t *testing.T, dir, name, text string) string {
	name = filepath.Join(dir, name)
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}
