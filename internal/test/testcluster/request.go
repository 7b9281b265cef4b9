package testcluster

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Answer is an answer of the HTTP API for locks.
type Answer struct {
	Status    int    `json:"-"` // 0 if there was no answer
	Body      string `json:"-"` // or why there was none
	Forwarded bool   `json:"-"` // another node leads

	Token uint64 `json:"token,string"`
	Code  string `json:"code"`
}

// Post sends a request such as "acquire" to the node's HTTP API, and waits for at most 15 seconds.
// The JSON of its body is formatted as by fmt.Sprintf.
func (n *Node) Post(operation, format string, args ...any) Answer {
	c := n.cluster
	request, err := http.NewRequest(http.MethodPost, n.URL+"/v1/"+operation, strings.NewReader(fmt.Sprintf(format, args...)))
	c.check(err)
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Authorization", "Bearer "+c.Token())
	response, err := c.web.Do(request)
	if err != nil {
		return Answer{Body: err.Error()}
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return Answer{Body: err.Error()}
	}

	answer := Answer{Status: response.StatusCode, Body: string(body), Forwarded: response.Header.Get("Ticketing-Forwarded") != ""}
	c.check(json.Unmarshal(body, &answer))
	return answer
}

func (c *Cluster) answersOK(url string) bool {
	response, err := c.web.Get(url)
	if err != nil {
		return false
	}
	response.Body.Close()
	return response.StatusCode == http.StatusOK
}

// State is what a node says about itself.
type State struct {
	Role string
	Term uint64
}

// State asks the node's admin server. It returns zero if that doesn't answer.
func (n *Node) State() (state State) {
	c := n.cluster
	request, err := http.NewRequest(http.MethodGet, n.AdminURL+"/api/v1/node", nil)
	c.check(err)
	request.Header.Set("Authorization", "Bearer "+c.AdminToken())
	response, err := c.web.Do(request)
	if err != nil {
		return State{}
	}
	defer response.Body.Close()
	c.check(json.NewDecoder(response.Body).Decode(&state))
	return state
}

// Result is how a command has ended.
type Result struct {
	Code   int
	Output string // standard output and standard error
}

// Command runs an operator's command on the node's machine, with the node's program and configuration. The command
// may ask any member in that configuration. Without a configuration file, it asks the node's admin server.
func (n *Node) Command(args ...string) Result {
	flags := []string{"--config", n.Config}
	if n.Config == "" {
		flags = []string{"--admin", n.AdminURL}
	}
	return n.cluster.command(n.host, n.env(), n.Program, slices.Concat(args, flags))
}

// RemoteCommand runs an operator's command that asks only this node, through its admin server.
func (n *Node) RemoteCommand(args ...string) Result {
	c := n.cluster
	flags := []string{"--admin", n.AdminURL, "--credential-file", c.AdminTokenFile}
	if c.CAFile != "" {
		flags = append(flags, "--ca", c.CAFile)
	}
	return c.Command(slices.Concat(args, flags)...)
}

// Command runs a client's command with today's program and Env.
func (c *Cluster) Command(args ...string) Result {
	return c.command(c.hub, append(c.Env(), "HOME="+c.t.TempDir()), c.Program, args)
}

func (c *Cluster) command(on *host, env []string, program string, args []string) Result {
	ctx, cancel := context.WithTimeout(c.t.Context(), testenv.Patience)
	defer cancel()
	var output strings.Builder
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = env, &output, &output
	c.check(on.do(cmd.Start))
	cmd.Wait() // its error only names the exit code
	return Result{cmd.ProcessState.ExitCode(), output.String()}
}
