package testcluster

import (
	"net/http"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Serve starts a server of today's program with these flags, and waits until it is ready. See NewServer.
func Serve(t testing.TB, flags ...string) *Node {
	t.Helper()
	n := NewServer(t, testenv.Program(t), flags...)
	n.Start()
	n.AwaitReady()
	return n
}

// NewServer returns a server that is not started, and has no files. Its Flags are --listen with Addr, --admin-listen
// with Admin, and the given ones. It is InMemory.
//
// For a configuration file that has its own addresses, replace Flags, and set Config.
func NewServer(t testing.TB, program string, flags ...string) *Node {
	t.Helper()
	c := &Cluster{t: t, bare: true, web: &http.Client{Timeout: answerLimit, Transport: &http.Transport{DisableKeepAlives: true}}}
	n := &Node{ID: "the server", Dir: shortTempDir(t), Addr: testenv.FreeAddr(t), Admin: testenv.FreeAddr(t), Program: program, InMemory: true, cluster: c}
	n.AdminURL = "http://" + n.Admin
	n.Flags = append([]string{"--listen", n.Addr, "--admin-listen", n.Admin}, flags...)
	return n
}
