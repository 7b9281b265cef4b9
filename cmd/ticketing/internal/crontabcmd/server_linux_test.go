package crontabcmd

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
)

const (
	localAddr  = "--addr 127.0.0.1:5225"
	remoteFile = `{"format": 1, "addresses": ["a.example.com:5225"]}`
)

func TestALockedEntryNamesItsServer(t *testing.T) {
	const sourcing = "@daily . /etc/profile; RUN k --watch-only -- a"
	dir := filepath.Dir(clitest.WriteFile(t, "app.json", remoteFile))
	for _, c := range []struct{ clientDir, text, server, want string }{
		{"", "@daily a", "", localAddr + " -- a"},
		{"", "@daily RUN k --token-file /etc/passwd -- a", "", localAddr + " -- a"},
		{"", "TICKETING_ADDR=b:1\n@daily a", "", "@daily -- a"},
		{"", sourcing, "", "cannot lock line 1: the entry names no server"},
		{"", sourcing, localAddr, localAddr + " -- a"},
		{dir, "@daily a", "", "cannot lock line 1: the entry names no server, and a client file"},
		{dir, "@daily a", localAddr, localAddr + " -- a"},
	} {
		m := crontabMachine()
		m.ClientDir = c.clientDir
		last := fmt.Sprint(1 + strings.Count(c.text, "\n"))
		got, _, err := wrappedText(t, m, c.text+"\n", crontab.Options{Lock: []string{last}, Server: strings.Fields(c.server)})
		if !strings.Contains(fmt.Sprint(got, err), c.want) {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

func TestCheckListsTheEntriesThatNameNoServer(t *testing.T) {
	file := clitest.WriteFile(t, "app.json", remoteFile)
	m := crontabMachine()
	m.ClientDir = filepath.Dir(file)
	got := findingsText(parsedCrontab(t, m, `@daily RUN a -- true
@daily RUN b --watch-only -- true
@daily . /etc/profile; RUN c -- true
@daily RUN d `+localAddr+` -- true
TICKETING_CLIENT_FILE=`+file+`
@daily RUN e -- true
`).Check(crontab.CheckOptions{}))

	const problem = "the entry names no server, and a client file for another server is installed, so its "
	for _, want := range []string{
		"line 1: " + problem + "job doesn't start\n", "line 2: " + problem + "runs aren't recorded\n",
		"line 3: note: " + problem, file,
	} {
		if !strings.Contains(got, want) || strings.Count(got, problem) != 3 {
			t.Errorf("want %q, and three entries, in\n%s", want, got)
		}
	}
}

func TestOnlyEntriesOfTheDefaultServerMoveToAnother(t *testing.T) {
	local := clitest.WriteFile(t, "local.json", `{"format": 1, "addresses": ["127.0.0.1:5225"], "token": "a"}`)
	remote := clitest.WriteFile(t, "remote.json", remoteFile)
	for _, c := range []struct{ own, server, want string }{
		{localAddr, "--addr b:1", "--addr b:1"},
		{"--client-file=" + local, "--client-file " + remote, "--client-file " + remote},
		{"--client-file /etc/ticketing/local-client.json", "--addr b:1", "--addr b:1"},
		{"--try", localAddr, "--try " + localAddr},
		{localAddr, "--client-file /missing", localAddr},
		{"--client-file " + remote, "--addr b:1", "--client-file " + remote},
		{"--addr c:1", "--addr b:1", "--addr c:1"},
	} {
		const entry = "@daily /bin/sh run k %s -- a --addr x\n"
		file := parsedCrontab(t, crontabMachine(), fmt.Sprintf(entry, c.own))
		got, _, err := file.PassServer(crontab.Options{Server: strings.Fields(c.server)})
		if err != nil || got.String() != fmt.Sprintf(entry, c.want) {
			t.Errorf("%+v: got %s%v", c, got, err)
		}
	}
}
