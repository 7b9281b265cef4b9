package bundles

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// portStep is the distance between the ports of two nodes on one machine.
	portStep = 10
	// loopbackHost is the address of nodes that only their own machine can reach.
	loopbackHost = "127.0.0.1"
)

// MaxWebhookURL is the size limit of the webhook's URL, in bytes.
const MaxWebhookURL = 16 << 10

// Answers is what an admin has chosen for a new cluster, with the flags of "generate init" or on the Deploy page.
type Answers struct {
	// Spec has the choices, and zero values for everything else. If Hosts is nil in all its nodes, they run on one machine.
	Spec deploy.Spec
	// HTTP replaces Spec.HTTP. It is nil if the admin hasn't chosen.
	HTTP *bool
}

// Complete returns the Spec of the new cluster. It is the only place that decides what the answers leave open, so that
// the command and the page create the same cluster. It doesn't check the result.
func (a Answers) Complete() deploy.Spec {
	s := a.Spec
	s.ClientTLS.Mode = cmp.Or(s.ClientTLS.Mode, deploy.TLSGenerated)
	s.HTTP = s.ClientTLS.Mode != deploy.TLSOff // each request contains a client token
	if a.HTTP != nil {
		s.HTTP = *a.HTTP
	}
	if len(s.Clients) == 0 {
		s.Clients = []deploy.Client{{Name: "app"}}
	}
	if len(s.Admins) == 0 {
		s.Admins = []deploy.Admin{{Name: "admin", Role: "admin"}}
	}
	s.Nodes = placeNodes(s.Target, s.Nodes)
	return s.WithInitialSettings()
}

// NeedsHosts reports whether each of so many nodes needs a machine of its own with the target.
func NeedsHosts(target string, nodes int) bool {
	isService := target == deploy.TargetSystemd || target == deploy.TargetDeb || target == deploy.TargetAppliance
	return isService && nodes > 1
}

// placeNodes returns the nodes with the hosts and ports that they need to share a machine.
func placeNodes(target string, chosen []deploy.Node) []deploy.Node {
	hasHosts := slices.ContainsFunc(chosen, func(n deploy.Node) bool { return n.Hosts != nil || n.Address != "" })
	isLocal := !hasHosts && !NeedsHosts(target, len(chosen))
	isForOtherMachines := hasHosts && len(chosen) == 1 // its ports collide with none, so Compose publishes them under its name

	nodes := slices.Clone(chosen)
	for i := range nodes {
		nodes[i] = WithAddress(nodes[i])
		n := &nodes[i]
		if isLocal {
			placeLocally(target, n, i)
		}
		if target == deploy.TargetCompose && !isForOtherMachines {
			n.Listen = cmp.Or(n.Listen, loopbackHost)
			setOwnPorts(n, i)
		}
	}
	return nodes
}

// placeLocally puts the node with index i on this machine. Containers are distinguished by host name, processes by port.
func placeLocally(target string, n *deploy.Node, i int) {
	switch target {
	case "":
		n.Hosts = []string{loopbackHost}
		n.DataDir = cmp.Or(n.DataDir, "data")
		setOwnPorts(n, i)
	case deploy.TargetCompose, deploy.TargetKubernetes:
		n.Hosts = []string{n.ID}
	default:
		n.Hosts = []string{loopbackHost}
	}
}

// setOwnPorts gives the node with index i ports that differ from those of the other nodes. Chosen ports stay.
func setOwnPorts(n *deploy.Node, i int) {
	step := i * portStep
	n.ClientPort = cmp.Or(n.ClientPort, wire.DefaultPort+step)
	n.RaftPort = cmp.Or(n.RaftPort, config.DefaultClusterPort+step)
	n.AdminPort = cmp.Or(n.AdminPort, config.DefaultAdminPort+step)
}

// ParseWebhookURL returns the URL that an admin has entered, without surrounding space. It returns false for anything else.
func ParseWebhookURL(data []byte) (url string, isValid bool) {
	text, err := input.Decode(data)
	if err != nil || len(data) > MaxWebhookURL || !config.ValidWebhookURL(string(text)) {
		return "", false
	}
	return input.Trim(string(text)), true
}
