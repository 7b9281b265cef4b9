package deploy

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"sync"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/outbound"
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
var webhookSecretName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^webhook-[a-z0-9_-]{1,56}$`)
})

// webhookFiles returns webhookFile, and the files that the settings name for the heartbeat and the receivers.
func webhookFiles(set map[string]any) []addedFile {
	first := urlFile(webhookSetting, webhookFile)
	first.used, first.missing = true, "was removed: the nodes stop posting as soon as they have their new files"
	list := []addedFile{first}

	add := func(file func(setting, name string) addedFile, setting string, value any) {
		name, _ := value.(string)
		if name == "" {
			return
		}
		f := file(setting, name)
		f.named, f.used, f.required = name, !path.IsAbs(name), !path.IsAbs(name)
		f.missing = fmt.Sprintf("the bundle lacks the file %s, which settings.%s names: write the secret into that file in the bundle's "+
			"directory; render a new bundle without the setting first", name, setting)
		if !webhookSecretName().MatchString(name) {
			f.misnamed = "name a file in the bundle's directory, such as webhook-billing: " +
				"its name must be webhook- and up to 56 lower-case letters, digits, hyphens and underscores"
		}
		if name == outbound.File {
			f.misnamed = "the generator uses this name itself: choose another one"
		}
		list = append(list, f)
	}
	add(urlFile, heartbeatSetting, set[heartbeatSetting])
	receivers, _ := set[receiverSetting].([]any)
	for i, item := range receivers {
		table, _ := item.(map[string]any)
		at := fmt.Sprintf("%s[%d]", receiverSetting, i)
		address := urlFile
		if table["format"] == config.FormatEmail {
			address = mailURLFile
		}
		add(address, at+".url_file", table["url_file"])
		add(mailCAFile, at+".ca_file", table["ca_file"])
		add(routingKeyFile, at+".routing_key_file", table["routing_key_file"])
	}
	return list
}

func urlFile(setting, name string) addedFile {
	return addedFile{
		name: name, setting: setting, secret: true,
		valid:   func(text []byte) bool { return config.ValidWebhookURL(string(text)) },
		invalid: fmt.Sprintf("invalid URL in the bundle's file %s: write one line that starts with https:// or http://", name),
		stale:   "the node would not post there",
	}
}

func mailURLFile(setting, name string) addedFile {
	f := urlFile(setting, name)
	f.valid = func(text []byte) bool { return config.ValidMailURL(string(text)) }
	f.invalid = fmt.Sprintf("invalid URL in the bundle's file %s: write one line such as smtp://localhost or "+
		"smtps://USER:PASSWORD@HOST, and percent-encode special characters in the password", name)
	return f
}

func mailCAFile(setting, name string) addedFile {
	f := urlFile(setting, name)
	f.valid, f.isCA = isOnlyCA, true
	f.invalid = fmt.Sprintf("invalid content in the bundle's file %s: write only the CA certificate of the mail server into it", name)
	return f
}

func routingKeyFile(setting, name string) addedFile {
	f := urlFile(setting, name)
	f.valid = func(text []byte) bool { return config.ValidRoutingKey(string(text)) }
	f.invalid = fmt.Sprintf("invalid key in the bundle's file %s: write the integration key of the PagerDuty service", name)
	return f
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
	c.addedNames(webhookFiles(c.s.chosen(&Node{})))
	c.section(receiverSetting)
}

// webhook adds the URL from the options as webhookFile, and checks that no setting contradicts that file.
func (m *maker) webhook() error {
	if m.webhookURL != "" {
		m.keep = m.keep.with(webhookFile, []byte(m.webhookURL+"\n"))
	}
	setByHand := func(n Node) bool { return m.s.chosen(&n)[webhookSetting] != nil }
	if m.keep.lookup(webhookFile) != nil && slices.ContainsFunc(m.s.Nodes, setByHand) {
		return fmt.Errorf("the bundle has the file %s, which sets %s: remove that setting from %s", webhookFile, webhookSetting, SpecFile)
	}
	return nil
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
