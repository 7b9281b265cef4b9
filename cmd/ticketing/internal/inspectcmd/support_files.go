package inspectcmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/story"
	"github.com/ticketing-io/ticketing/cmd/internal/support"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

const (
	// supportTimeout is the timeout of a request for a support archive. It is short, so that there is time to
	// ask another node.
	supportTimeout = 15 * time.Second
	// onlyServerTimeout replaces it if no other node can answer. A server that needs support is often slow.
	onlyServerTimeout = 50 * time.Second
)

// writeFunc writes a file of the archive.
type writeFunc = func(ctx context.Context, to io.Writer) error

func file(name, about string, write writeFunc) support.File {
	return support.File{Name: name, About: about, Write: write}
}

// supportSource collects the files of a support archive.
type supportSource struct {
	server *admincli.Remote // the server, or all nodes of its cluster
	err    error            // the error of connecting to server, or nil
	here   bool             // the server is on this machine: it is not selected by an address, which may be a tunnel
	env    func(string) (string, bool)
	file   string // the configuration file; "" if there is none
	config config.Config
	filter support.Filter
}

// newSupportSource returns the source for the server that the flags select. It ignores errors in the
// configuration of a server on this machine.
func newSupportSource(cmd *cobra.Command, p *cli.Program, flags *admincli.Flags, hashKeys bool) (*supportSource, error) {
	s := &supportSource{here: flags.OnThisMachine(p), env: p.LookupEnv}
	s.server, s.err = flags.Connect(cmd, p)
	if f, ok := errors.AsType[*cli.Fault](s.err); ok && (f.Exit == exitcode.Usage || !s.here) {
		return nil, f
	}
	if s.here {
		s.file = flags.ConfigFile(p)
		loaded, _ := nodeconfig.Load(config.Sources{File: s.file, Env: s.env}) // ConfigFile reports the errors
		s.config = loaded.Config
	}
	s.filter = support.NewFilter(&s.config)
	s.filter.HashKeys = hashKeys
	return s, nil
}

func (s *supportSource) close() {
	if s.server != nil && s.server.Close != nil {
		s.server.Close()
	}
}

// machine returns the name of the server's machine.
func (s *supportSource) machine() string {
	name, err := os.Hostname()
	if !s.here {
		var server *url.URL
		if server, err = url.Parse(s.server.Servers[0].URL); err == nil {
			name = server.Hostname()
		}
	}
	if err != nil {
		return "unknown"
	}
	return name
}

// files returns all files of the archive.
func (s *supportSource) files() []support.File {
	list := []support.File{
		file("status.txt", `whether locks are granted, and all problems, as in "ticketing status"`, s.status),
		file("events.txt", `unusual events of the last 24 hours, as in "ticketing history"`, s.events),
		file("config-file.txt", "the configuration in the file, with its errors and warnings", s.configFile),
		file("config-running.txt", "the configuration of the running server", s.runningConfig),
		file("overview.json", "the data of status.txt, with complete names", s.overview),
		file("cluster.json", "the members and the log, as this node sees them", s.answer("/cluster", admincli.LocalQuery)),
		file("limits.json", "admission limits, and rejected acquires", s.answer("/admission", nil)),
		file("connections.json", "open and recently closed connections of clients", s.answer("/connections", nil)),
		file("keys.json", "the 500 keys with the most waiters", s.answer("/keys", url.Values{"sort": {"waiters"}, "order": {"desc"}, "limit": {"500"}})),
		file("contention.json", "who caused the waiting in the last 24 hours", s.answer("/contention", url.Values{"since": {"24h"}, "local": {"1"}})),
		file("requests.json", "requests by key pattern in the last 24 hours", s.answer("/contention/requests", url.Values{"since": {"24h"}, "local": {"1"}})),
		file("charts.json", "rates and waiting times of the last 24 hours", s.answer("/history", url.Values{"span": {"24h"}, "local": {"1"}})),
		file("traces.json", "the slowest acquires of each outcome", s.traces),
		file("audit.json", "the last actions of operators", s.answer("/audit", url.Values{"limit": {"200"}})),
		file("metrics.txt", "the metrics of this server", s.text("/metrics", nil)),
		file("goroutines.txt", "the stacks of the server's goroutines", s.text("/debug/pprof/goroutine", url.Values{"debug": {"1"}})),
	}
	for _, f := range support.MachineFiles(s.dataDir) {
		if !s.here {
			f.Write = s.text(support.Path+f.Name, nil)
		}
		list = append(list, f)
	}
	for i, f := range list {
		list[i].Write = func(ctx context.Context, to io.Writer) error { return s.explained(ctx, f.Write(ctx, to)) }
	}
	return list
}

// explained adds what to do about an error.
func (s *supportSource) explained(ctx context.Context, err error) error {
	var r admincli.Remote
	if s.server != nil {
		r = *s.server
	}
	if f, ok := errors.AsType[*cli.Fault](r.Fault(ctx, err)); ok && f.Todo != "" {
		return fmt.Errorf("%w. %s", err, f.Todo)
	}
	return err
}

// remote returns a client for one goroutine. If own is set, only the selected node answers, and not another
// one of its cluster.
func (s *supportSource) remote(own bool) (*admincli.Remote, error) {
	if s.err != nil {
		return nil, s.err
	}
	r := *s.server
	r.Once, r.Timeout, r.Servers = true, supportTimeout, slices.Clone(r.Servers)
	if own && r.KeepNamedServer() != nil {
		r.Servers = r.Servers[:1]
	}
	if len(r.Servers) == 1 {
		r.Timeout = onlyServerTimeout
	}
	return &r, nil
}

// get decodes the response to a GET request into v. With the parameter local, the selected node answers it.
// All others are answered by the leader, or if there is none, by any node.
func (s *supportSource) get(ctx context.Context, path string, query url.Values, v any) error {
	r, err := s.remote(query.Has("local"))
	if err != nil {
		return err
	}
	if err = r.Get(ctx, path, query, v); adminclient.IsNoLeader(err) {
		query = maps.Clone(query)
		if query == nil {
			query = url.Values{}
		}
		query.Set("local", "1")
		err = r.Get(ctx, path, query, v)
	}
	return err
}

// answer returns a function that writes the response to a GET request.
func (s *supportSource) answer(path string, query url.Values) writeFunc {
	return func(ctx context.Context, to io.Writer) error {
		var v json.RawMessage
		if err := s.get(ctx, path, query, &v); err != nil {
			return err
		}
		return writeIndented(to, v)
	}
}

func writeIndented(to io.Writer, data []byte) error {
	var b bytes.Buffer
	if err := json.Indent(&b, data, "", " "); err != nil {
		return err
	}
	_, err := b.WriteTo(to)
	return err
}

// text returns a function that writes a text that the selected server has outside of its API.
func (s *supportSource) text(path string, query url.Values) writeFunc {
	return func(ctx context.Context, to io.Writer) error {
		r, err := s.remote(true)
		if err != nil {
			return err
		}
		return r.Ask(ctx, &adminclient.Request{Path: path, Outside: true, Query: query, Timeout: onlyServerTimeout}, func(body io.Reader) error {
			_, err := io.Copy(to, body)
			return err
		})
	}
}

func (s *supportSource) status(ctx context.Context, to io.Writer) error {
	r, err := s.remote(false)
	if err != nil {
		return err
	}
	o, err := admincli.Overview(ctx, r)
	if err != nil {
		return err
	}
	addLocalNode(o, r.OwnNode)
	if s.filter.HashKeys {
		support.HideKeysOfProblems(o)
	}
	if err := s.hideKeys(o); err != nil {
		return err
	}
	_, err = io.WriteString(to, (&status{overview: o}).text(cli.Hints{}))
	return err
}

// overview writes the data of the status. With hashed keys, it has only the fields that this version knows.
func (s *supportSource) overview(ctx context.Context, to io.Writer) error {
	if !s.filter.HashKeys {
		return s.answer("/overview", nil)(ctx, to)
	}
	var o apitypes.Overview
	if err := s.get(ctx, "/overview", nil, &o); err != nil {
		return err
	}
	support.HideKeysOfProblems(&o)
	data, err := json.Marshal(&o)
	if err != nil {
		return err
	}
	return writeIndented(to, data)
}

func (s *supportSource) events(ctx context.Context, to io.Writer) error {
	r, err := s.remote(false)
	if err != nil {
		return err
	}
	lastDay := timeRange{since: pastTime{times: []writtenTime{{ago: 24 * time.Hour}}}}
	h, err := openHistory(ctx, r, url.Values{"local": {"1"}}, &lastDay) // all nodes have the history
	if err != nil {
		return err
	}
	t, err := h.read(ctx, false) // the text of a pile-up would name its key
	if err != nil {
		return err
	}
	if err := s.hideKeys(&t); err != nil {
		return err
	}
	for i, e := range t.Events {
		t.Events[i].Operator = nil                                  // the archive goes to other people
		if s.filter.HashKeys && e.Kind == string(events.Deadlock) { // its text names the keys of the cycle
			t.Events[i].Text = ""
		}
	}
	story.Tell(t.Events) // the server's sentences have what was just removed
	_, err = io.WriteString(to, historyText(&t, time.Now().UTC(), archiveTable))
	return err
}

// hideKeys hides the names of keys in v, which is then printed as text. There, the filter can't find them.
func (s *supportSource) hideKeys(v any) error {
	if !s.filter.HashKeys {
		return nil
	}
	data, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return safedecode.Records.JSON(s.filter.Apply(data), v)
}

// traces writes the slowest traces with all their spans.
func (s *supportSource) traces(ctx context.Context, to io.Writer) error {
	all := []json.RawMessage{}
	for _, outcome := range []string{"granted", "timeout", "unknown"} {
		var slowest struct {
			Traces []struct {
				ID string `json:"id"`
			} `json:"traces"`
		}
		if err := s.get(ctx, "/traces", url.Values{"slowest": {"1"}, "outcome": {outcome}, "limit": {"8"}}, &slowest); err != nil {
			return err
		}
		for _, t := range slowest.Traces {
			var trace json.RawMessage
			if err := s.get(ctx, "/traces/"+t.ID, nil, &trace); err == nil { // else a slower one has just replaced it
				all = append(all, trace)
			}
		}
	}
	data, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return writeIndented(to, data)
}
