package deploy

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
)

const (
	// webhookFile has the webhook's URL, which is a secret and so not in the Spec. The operator adds it to the
	// bundle, and each node gets a copy.
	webhookFile    = "webhook-url"
	webhookSetting = "webhook.url_file"

	receiverSetting    = "webhook.receiver"
	heartbeatSetting   = "webhook.heartbeat_url_file"
	clusterNameSetting = "webhook.cluster_name"
)

// webhookSecretName matches webhookFile, and the files that the operator adds in the same way for other receivers.
var webhookSecretName = regexp.MustCompile(`^webhook-[a-z0-9_-]{1,56}$`)

// webhookSecret is a file that a setting of the webhook names.
type webhookSecret struct {
	setting, file string
	isRoutingKey  bool
}

// webhookSecrets returns the files of the heartbeat and the receivers in the settings of a node.
func webhookSecrets(set map[string]any) (list []webhookSecret) {
	add := func(setting string, value any) {
		if file, _ := value.(string); file != "" {
			list = append(list, webhookSecret{setting, file, strings.HasSuffix(setting, ".routing_key_file")})
		}
	}
	add(heartbeatSetting, set[heartbeatSetting])
	receivers, _ := set[receiverSetting].([]any)
	for i, item := range receivers {
		table, _ := item.(map[string]any)
		for _, key := range []string{"url_file", "routing_key_file"} {
			add(fmt.Sprintf("%s[%d].%s", receiverSetting, i, key), table[key])
		}
	}
	return list
}

// receivers validates the receivers, and the names of the files with the webhook's secrets.
func (c *checker) receivers() {
	for i, n := range c.s.Nodes {
		own := map[string]any{}
		flatten(own, "", n.Settings)
		for _, name := range []string{receiverSetting, heartbeatSetting} {
			if own[name] != nil {
				c.fault(fmt.Sprintf("node[%d].settings.%s", i, name), "any node can be the leader: set it for all nodes, below [settings]")
			}
		}
	}

	set := c.s.chosen(&Node{})
	for _, secret := range webhookSecrets(set) {
		onTheNodes := path.IsAbs(secret.file) && !c.s.has(TargetAppliance)
		if !onTheNodes && !webhookSecretName.MatchString(secret.file) {
			c.fault("settings."+secret.setting, "name a file in the bundle's directory, such as webhook-billing: "+
				"its name must be webhook- and up to 56 lower-case letters, digits, hyphens and underscores")
		}
	}

	text, err := document(set)
	if err != nil {
		return // checker.settings reports it
	}
	_, _, err = config.Load(config.Sources{Data: text, Elsewhere: true})
	faults, _ := errors.AsType[config.Faults](err)
	inSpec := strings.NewReplacer("[[", "[[settings.")
	for _, f := range faults {
		if name, _, _ := strings.Cut(f.Key, "["); name == receiverSetting {
			c.fault("settings."+f.Key, "%s", inSpec.Replace(f.Text))
		}
	}
}

// webhook copies the files with the webhook's secrets to the nodes.
func (m *maker) webhook() error {
	if m.webhookURL != "" {
		m.keep = m.keep.with(webhookFile, []byte(m.webhookURL+"\n"))
	}
	secrets := webhookSecrets(m.s.chosen(&Node{}))
	if m.keep.lookup(webhookFile) != nil {
		setByHand := func(n Node) bool { return m.s.chosen(&n)[webhookSetting] != nil }
		if slices.ContainsFunc(m.s.Nodes, setByHand) {
			return fmt.Errorf("the bundle has the file %s, which sets %s: remove that setting from %s", webhookFile, webhookSetting, SpecFile)
		}
		secrets = append(secrets, webhookSecret{setting: webhookSetting, file: webhookFile})
	} else if m.before.hash(webhookFile) != "" {
		m.out.Notes = append(m.out.Notes, Note{webhookFile, "was removed: the nodes stop posting as soon as they have their new files"})
	}

	for _, secret := range secrets {
		if path.IsAbs(secret.file) {
			continue
		}
		if err := m.checkWebhookSecret(secret); err != nil {
			return err
		}
		data := m.keep.lookup(secret.file).Data
		m.out.put(secret.file, modeSecret, data)
		for _, n := range m.s.Nodes {
			m.out.put(nodeDir(n.ID)+"/"+secret.file, modeSecret, data)
		}
	}
	return nil
}

func (m *maker) checkWebhookSecret(secret webhookSecret) error {
	text := string(m.keep.text(secret.file))
	switch {
	case m.keep.lookup(secret.file) == nil:
		return fmt.Errorf("the bundle lacks the file %s, which settings.%s names: write the secret into that file in the bundle's "+
			"directory; render a new bundle without the setting first", secret.file, secret.setting)
	case secret.isRoutingKey && !config.ValidRoutingKey(text):
		return fmt.Errorf("invalid key in the bundle's file %s: write the integration key of the PagerDuty service", secret.file)
	case !secret.isRoutingKey && !config.ValidWebhookURL(text):
		return fmt.Errorf("invalid URL in the bundle's file %s: write one line that starts with https:// or http://", secret.file)
	}
	return nil
}

// webhookFiles returns the names of the files with the webhook's secrets in the bundle's directory.
func (b *Bundle) webhookFiles() (names []string) {
	for _, f := range b.Files {
		if webhookSecretName.MatchString(f.Path) {
			names = append(names, f.Path)
		}
	}
	return names
}

// withWebhook adds webhookFile to the settings of a node if it has that file. With receivers, it adds the cluster's name.
func withWebhook(set map[string]any, has bool, clusterName string) map[string]any {
	if has {
		set[webhookSetting] = webhookFile
	}
	if set[receiverSetting] != nil && set[clusterNameSetting] == nil {
		set[clusterNameSetting] = clusterName
	}
	return set
}

// webhook checks that a node has the bundle's secrets. configured is its webhookSetting.
func (v *verifier) webhook(id, configured string) {
	names := []string{webhookFile}
	for _, secret := range webhookSecrets(v.spec.chosen(&Node{})) {
		if path.IsAbs(secret.file) {
			v.note(nodeDir(id)+"/ticketing.toml", "%s is not part of the bundle: the node needs that file to start", secret.setting)
		} else {
			names = append(names, secret.file)
		}
	}
	for _, name := range names {
		copied := nodeDir(id) + "/" + name
		isNeeded := name != webhookFile || v.b.File(name) != nil
		if isNeeded && (v.b.File(copied) == nil || string(v.b.text(copied)) != string(v.b.text(name))) {
			v.fault(copied, "is missing or differs from %s: the node would not post there", name)
		}
	}
	if configured != "" && v.b.File(nodeDir(id)+"/"+webhookFile) == nil && v.b.File(webhookFile) == nil {
		v.note(nodeDir(id)+"/ticketing.toml", "%s is not part of the bundle: the node needs that file to start", webhookSetting)
	}
}
