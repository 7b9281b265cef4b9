package deploy

import (
	"strings"
	"testing"
)

func TestTheWebhookFileIsOnlyOnTheNodes(t *testing.T) {
	s := goldenCases[0].make()
	s.Settings = map[string]any{"webhook": map[string]any{"url_file": "/nonexistent/webhook-url"}}
	b := render(t, s, Options{})
	if text := string(b.text(nodeDir(s.Nodes[0].ID) + "/ticketing.toml")); !strings.Contains(text, "/nonexistent/webhook-url") {
		t.Errorf("the node lacks the setting:\n%s", text)
	}
	if r := verify(t, writeBundle(t, b), testTime); r.Faults != nil {
		t.Error(r.Faults)
	}
	s.Settings = map[string]any{"webhook": map[string]any{"url_file": "https://chat.example/s3cret"}}
	if _, err := s.Check(); err == nil || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("a URL instead of a file: got %v", err)
	}
}
