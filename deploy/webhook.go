package deploy

import (
	"fmt"

	"github.com/ticketing-io/ticketing/core/config"
)

const (
	// webhookFile has the webhook's URL, which is a secret and so not in the Spec. The operator adds it to the
	// bundle, and each node gets a copy.
	webhookFile    = "webhook-url"
	webhookSetting = "webhook.url_file"
)

// webhook copies webhookFile to the nodes.
func (m *maker) webhook() error {
	f := m.keep.lookup(webhookFile)
	if f == nil {
		if m.before.hash(webhookFile) != "" {
			m.out.Notes = append(m.out.Notes, Note{webhookFile, "was removed: the nodes stop posting as soon as they have their new files"})
		}
		return nil
	}
	if !config.ValidWebhookURL(string(m.keep.text(webhookFile))) {
		return fmt.Errorf("invalid URL in the bundle's file %s: write one line that starts with https:// or http://", webhookFile)
	}
	m.out.put(webhookFile, modeSecret, f.Data)
	for _, n := range m.s.Nodes {
		if m.s.chosen(&n)[webhookSetting] != nil {
			return fmt.Errorf("the bundle has the file %s, which sets %s: remove that setting from %s", webhookFile, webhookSetting, SpecFile)
		}
		m.out.put(nodeDir(n.ID)+"/"+webhookFile, modeSecret, f.Data)
	}
	return nil
}

// withWebhook adds webhookFile to the settings of a node if it has that file.
func withWebhook(set map[string]any, has bool) map[string]any {
	if has {
		set[webhookSetting] = webhookFile
	}
	return set
}

// webhook checks that a node will post to the bundle's URL. configured is its webhookSetting.
func (v *verifier) webhook(id, configured string) {
	name := nodeDir(id) + "/" + webhookFile
	switch {
	case v.b.File(webhookFile) != nil && string(v.b.text(name)) != string(v.b.text(webhookFile)):
		v.fault(name, "is missing or differs from %s: the node would not post there", webhookFile)
	case v.b.File(name) == nil && configured != "":
		v.note(nodeDir(id)+"/ticketing.toml", "%s is not part of the bundle: the node needs that file to start", webhookSetting)
	}
}
