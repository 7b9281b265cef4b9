package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// completed returns a text as a command line would print it in a hint. It doesn't execute the command.
func completed(t *testing.T, line []string, text string) string {
	t.Helper()
	p := newProgram()
	root := newRoot(p)
	cmd, _, err := root.Find(line)
	if err != nil {
		t.Fatal(err)
	}
	cmd.RunE = func(*cobra.Command, []string) error { return nil }
	root.SetArgs(line)
	if err := root.Execute(); err != nil {
		t.Fatal(err)
	}
	return p.Hints.Complete(text)
}

func TestHintsKeepTheConnectionFlags(t *testing.T) {
	const config = "status|--config|f"
	for _, c := range []struct{ line, text, want string }{
		{"status|--strict", "ticketing jobs k", ""},
		{config, "ticketing jobs k", "ticketing jobs --config f k"},
		{config, "ticketing jobs forget -- -k", "ticketing jobs forget --config f -- -k"},
		{config, "ticketing jobs reset.sh", "ticketing jobs --config f reset.sh"},
		{config, `Run "ticketing drain", then: ticketing reload.`, `Run "ticketing drain --config f", then: ticketing reload --config f.`},
		{"status|--bundle|Ada's locks|--node|a", "ticketing jobs", `ticketing jobs --bundle 'Ada'\''s locks' --node a`},
		{"status|--node|a:1|--node|b:1|--insecure", "ticketing jobs", "ticketing jobs --insecure --node 'a:1' --node 'b:1'"},
		{"run|k|--addr|a:1|--tls=false|--lease|5s|--|true", "ticketing holder k", "ticketing holder --addr 'a:1' k"},
		{"apply|dir|--operator|ada", "ticketing apply dir", "ticketing apply --operator ada dir"},

		// A quoted argument stays as it is, even if it contains a command.
		{config, "ticketing jobs --match 'ticketing snapshot save f@'", "ticketing jobs --config f --match 'ticketing snapshot save f@'"},
		{config, `ticketing jobs --match='a'\''s ticketing status b'`, `ticketing jobs --config f --match='a'\''s ticketing status b'`},
		{config, "If it isn't done: ticketing jobs 'a b'", "If it isn't done: ticketing jobs --config f 'a b'"},

		// Secrets stay out.
		{"acquire|k|--addr|a:1|--token|secret", "ticketing holder k", "ticketing holder --addr 'a:1' k"},
		{"status|--admin|https://ada:secret@a:1/#secret", "ticketing jobs", "ticketing jobs --admin 'https://a:1'"},

		// These commands don't take the flags, are meant for another machine, or have the flags already.
		{"acquire|k|--ca|f", "ticketing status", ""},
		{"status|--admin|https://a:1", "ticketing members add d", ""},
		{config, "ticketing help recover", ""},
		{config, `See "ticketing jobs --help".`, ""},
		{config, `Run "ticketing status" on a node.`, ""},
		{config, "ticketing jobs k --config f", ""},
		{"acquire|k|--addr|a:1", "ticketing run does not pass it on", ""},
	} {
		want := c.want
		if want == "" {
			want = c.text
		}
		if got := completed(t, strings.Split(c.line, "|"), c.text); got != want {
			t.Errorf("%s: got %q, want %q", c.line, got, want)
		}
	}
}

func TestPrintedHintsReachTheSameServer(t *testing.T) {
	s := clitest.StartServer(t, "--data-dir", t.TempDir())
	clitest.Run(t, s.Env(), "run", "backup", "--once-per", "1d", "--", "false")
	clitest.AcquireToken(t, s.Env(), "held")

	flag := " --admin '" + s.AdminURL + "'"
	// The default reason of a pause is the command's name. It isn't a hint, so it must stay as it is.
	reason := regexp.MustCompile(`(?m)ticketing jobs pause$`)
	suggestion := regexp.MustCompile(`[ "]ticketing (jobs|locks|status|history)\b.*`)
	for _, line := range []string{
		"status", "jobs", "jobs no-such-job", "jobs pause backup --for 1h", "jobs backup",
		"jobs pause --prefix back --for 1h", "locks release held", "locks release-all --prefix none",
	} {
		r := clitest.Run(t, nil, append(strings.Fields(line), "--admin", s.AdminURL)...)
		output := r.Stdout + r.Stderr
		hints := suggestion.FindAllString(reason.ReplaceAllString(output, ""), -1)
		if len(hints) == 0 || strings.Contains(output, "ticketing jobs pause"+flag+"\n") {
			t.Errorf("%s: got %v", line, r)
		}
		for _, hint := range hints {
			if !strings.Contains(hint, flag) && !strings.Contains(hint, "--help") {
				t.Errorf("%s: this hint lacks the flag: %s", line, hint)
			}
		}
	}

	r := clitest.Run(t, nil, "acquire", "held", "--lease=30s", "--try", "--addr", s.Addr)
	if !strings.Contains(r.Stderr, "ticketing holder --addr '"+s.Addr+"' held\n") {
		t.Errorf("got %v", r)
	}
	if r := clitest.Run(t, nil, "jobs", "backup", "--json", "--admin", s.AdminURL); strings.Contains(r.Stdout, "--admin") {
		t.Errorf("the JSON has the flag: %v", r)
	}
}
