package deploy

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// ownPorts returns a Spec for Compose whose nodes have different ports.
func ownPorts(listen string) Spec {
	s := specOf("abc", TargetCompose)
	for i := range s.Nodes {
		n := &s.Nodes[i]
		n.Hosts, n.Listen = []string{n.ID}, listen
		n.ClientPort, n.RaftPort, n.AdminPort = 5225+10*i, 5226+10*i, 5280+10*i
	}
	return s
}

// wantTexts checks that a file has each text, and none of those that start with "!".
func wantTexts(t *testing.T, b *Bundle, file string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		text, isUnwanted := strings.CutPrefix(text, "!")
		if strings.Contains(string(b.File(file)), text) == isUnwanted {
			t.Errorf("%s contains %q: want %v in\n%s", file, text, !isUnwanted, b.File(file))
		}
	}
}

func TestComposeOnLoopbackIsKnownAsLocalhost(t *testing.T) {
	s := ownPorts(publishedOn)
	s.HTTP = true
	provider := map[string]any{
		"issuer": "https://id.example.com", "client_id": "locks", "grant": []any{map[string]any{"group": "ops", "role": "admin"}},
	}
	s.Settings = map[string]any{"admin": map[string]any{"oidc": provider}}
	e := editBundle(t, s)
	e.apply(AddNode(e.load(), Node{ID: "d"}, Options{Now: testTime}))

	wantTexts(t, e.b, composeFile, `["127.0.0.1:5255:5255", "127.0.0.1:5310:5310", "127.0.0.1:5257:5257", "127.0.0.1:5256:5256"]`, `!["52`)
	wantTexts(t, e.b, "nodes/d/ticketing.toml", "listen = ':5310'", "raft = 'b:5236'", "client = 'localhost:5235'", "admin = 'localhost:5290'")
	wantTexts(t, e.b, prometheusFile, `"localhost:5280"`, `"localhost:5310"`)
	wantTexts(t, e.b, guideFile, "Open https://localhost:5280/", "https://localhost:5310/signin/callback", "!apply /bundle", "!https://a:")
	wantTexts(t, e.b, "clients/web/client.json", `"localhost:5255"`, `"https://localhost:5257"`)
	wantTexts(t, e.b, "clients/web/container/client.json", `"d:5255"`, `"https://d:5257"`, "!localhost")
	r := verify(t, e.dir, testTime)
	if r.Faults != nil {
		t.Error(r.Faults)
	}
}

func TestComposePublishesAsBeforeWithoutListen(t *testing.T) {
	o := Options{Now: testTime}
	published := editBundle(t, ownPorts(""))
	published.apply(AddNode(published.load(), Node{ID: "d"}, o))
	wantTexts(t, published.b, composeFile, `["5225:5225", "5280:5280"]`, `["5255:5255", "5310:5310"]`, "!127.0.0.1")
	wantTexts(t, published.b, "clients/web/client.json", `"a:5225"`, "!localhost")

	unpublished := editBundle(t, specOf("abc", TargetCompose))
	unpublished.apply(AddNode(unpublished.load(), Node{ID: "d"}, o))
	wantTexts(t, unpublished.b, composeFile, "!ports")
	wantTexts(t, unpublished.b, "clients/web/client.json", `"d:5225"`)
	wantTexts(t, unpublished.b, guideFile, "No port is published")

	published.apply(AddNode(published.load(), Node{ID: "e", ClientPort: 5225}, o))
	if !strings.Contains(fmt.Sprint(published.b.Notes), "publishes no port") {
		t.Errorf("a collision has ended the publishing without a note: %v", published.b.Notes)
	}
}

func TestReplacementSharesPortsOnlyWithANodeThatStopsFirst(t *testing.T) {
	for firstStep, heir := range map[string]Node{"Stop node b": {ID: "d"}, "Start node d": {ID: "d", Hosts: []string{"d"}}} {
		c, err := ReplaceNode(render(t, ownPorts(publishedOn), Options{}), "b", heir, Options{Now: testTime})
		if err != nil {
			t.Fatal(err)
		}
		sharesPorts := strings.Contains(string(c.Bundle.File(composeFile)), "127.0.0.1:5235:")
		if !strings.HasPrefix(c.Steps[0], firstStep) || sharesPorts != (heir.Hosts == nil) {
			t.Errorf("hosts %v: has the old ports: %v; steps: %q", heir.Hosts, sharesPorts, c.Steps)
		}
		if !strings.Contains(fmt.Sprint(c.Steps), "docker stop orders-b-1 && docker rm orders-b-1") {
			t.Errorf("a reboot would start the old node: %q", c.Steps)
		}
	}
}

func TestLoopbackNeedsAllNodesAndDifferentPorts(t *testing.T) {
	s := ownPorts(publishedOn)
	s.Nodes[1].Listen, s.Nodes[2].RaftPort = "", 5280
	_, err := s.Check()
	for _, want := range []string{"node[1].listen: another node is published", "node[2].raft_port: node[0] already publishes port 5280"} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}

func TestPortsArePublishedBeforeApplyNeedsThem(t *testing.T) {
	c, err := Update(render(t, ownPorts(""), Options{}), ownPorts(publishedOn), Options{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	up := slices.IndexFunc(c.Steps, func(step string) bool { return strings.HasSuffix(step, "up -d") })
	apply := slices.IndexFunc(c.Steps, func(step string) bool { return strings.HasPrefix(step, applyCommand) })
	if up < 0 || up > apply {
		t.Errorf("steps: %q", c.Steps)
	}
}

// An engine without root shows the user's files as root's, and maps the user's own IDs to those of a stranger.
func TestTheReadmeChoosesTheIDsThatCanReadTheKeys(t *testing.T) {
	s := ownPorts(publishedOn)
	steps := regexp.MustCompile(`(?s)mkdir -p \S+/data/.*? up -d\n`).Find(render(t, s, Options{}).File(guideFile))
	const own, root = "TICKETING_UID=1000\nTICKETING_GID=1000\n", "TICKETING_UID=0\nTICKETING_GID=0\n"
	for info, want := range map[string]string{
		" Security Options:\n  seccomp\n  cgroupns\n":                     own,
		" Security Options:\n  seccomp\n  rootless\n":                     root,
		"  rootlessNetworkCmd: pasta\n  security:\n    rootless: false\n": own,
		"  rootlessNetworkCmd: pasta\n  security:\n    rootless: true\n":  root,
	} {
		const fakes = `docker() { [ "$1" != info ] || printf %s "$INFO"; }; id() { echo 1000; }; `
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", fakes+string(steps))
		cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), "INFO="+info)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		if got := readFile(t, cmd.Dir, s.Name, ".env"); got != want {
			t.Errorf("%q: got %q, want %q", info, got, want)
		}
	}
}
