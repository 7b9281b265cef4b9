package deploy

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
)

func TestNamespacesReachAllNodesAndSurviveARotation(t *testing.T) {
	s := specOf("abc", TargetSystemd)
	const form = `{"namespace": [{"prefix": "web/", "clients": ["web"], "observers": ["batch"], "max_locks": 1000000, "max_waiters": 5}, {"prefix": "", "clients": []}]}`
	if err := json.Unmarshal([]byte(form), &s.Settings); err != nil {
		t.Fatal(err)
	}
	change, err := RotateToken(render(t, s, Options{}), "web", Options{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	b := change.Bundle
	dir := writeBundle(t, b)
	for _, n := range s.Nodes {
		cfg, _, err := config.Load(config.Sources{File: filepath.Join(dir, nodeDir(n.ID), "ticketing.toml")})
		if got := fmt.Sprint(cfg.Namespaces); err != nil || got != `["web/": clients [web], observers [batch], max_locks 1000000, max_waiters 5 "": no clients]` {
			t.Errorf("node %s: got %s, %v", n.ID, got, err)
		}
	}
	for file, want := range map[string]string{SpecFile: "max_waiters = 5\n", guideFile: "acquire.sh web/order-42", "clients/web/acquire.go": `"web/order-42"`} {
		if !strings.Contains(string(b.text(file)), want) {
			t.Errorf("%s lacks %q", file, want)
		}
	}
	if notes := fmt.Sprint(b.Notes); !strings.Contains(notes, "not under 75 % of the server's limit of 65536") {
		t.Errorf("got notes %s", notes)
	}
}

func TestMistakesInNamespaces(t *testing.T) {
	base, err := specOf("a").Format()
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"[[namespace]]":                             "write [[settings.namespace]]",
		"[settings.namespace]":                      "start each with [[settings.namespace]]",
		"[[settings.namespaces]]":                   "unknown key",
		"[[node.settings.namespace]]":               "all nodes need the same",
		"[[settings.namespace]]\nclients = ['wbe']": "settings.namespace[0].clients: no client token has the name",
		"[[settings.namespace]]\nmax_locks = 0":     "settings.namespace[0].max_locks: invalid quota",
	} {
		s, err := ParseSpec([]byte(string(base) + text + "\nprefix = 'a/'"))
		if err == nil {
			_, err = s.Check()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}
