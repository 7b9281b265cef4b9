package deploy

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// podName returns the name of a node's pod. In Kubernetes, nodes reach each other at their pods behind
// the headless service. Clients use the service of each node. No service covers all lock ports, because an
// address must always lead to the same server (docs/internals/CLIENT.md).
func (s *Spec) podName(i int) string { return s.Name + "-" + strconv.Itoa(i) }

func (s *Spec) podHost(i int) string { return s.podName(i) + "." + s.scrapedAs() }

func (s *Spec) serviceName(n *Node) string { return s.Name + "-" + n.ID }

func (s *Spec) serviceHost(n *Node) string { return s.serviceName(n) + "." + s.Namespace + ".svc" }

// scrapedAs returns the name that all nodes' certificates have in common. Prometheus verifies it,
// because it connects to the addresses of pods.
func (s *Spec) scrapedAs() string { return s.Name + "-nodes." + s.Namespace + ".svc" }

// addresses returns the addresses of node i for other nodes, clients and console users.
func (s *Spec) addresses(i int) (raft, client, admin string) {
	n := &s.Nodes[i]
	if s.has(TargetKubernetes) {
		return fmt.Sprintf("%s:%d", s.podHost(i), n.RaftPort), fmt.Sprintf("%s:%d", s.serviceHost(n), n.ClientPort), fmt.Sprintf("%s:%d", s.serviceHost(n), n.AdminPort)
	}
	return n.raftAddr(), joinPort(s.publicHost(n), n.ClientPort), joinPort(s.publicHost(n), n.AdminPort)
}

// podJob returns the label job of the pods' metrics. Clusters in different namespaces may have the same name.
func (s *Spec) podJob() string {
	if s.Namespace == s.Name {
		return "ticketing-" + s.Name
	}
	return "ticketing-" + s.Name + "." + s.Namespace
}

var (
	// ruleSeverity matches the line of the label that each alert has, and its indentation.
	ruleSeverity = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?m)^( +)severity:.*\n`) })
	// ruleNamespace matches the line of a label namespace.
	ruleNamespace = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?m)^ +namespace:`) })
)

// prometheusRule turns a rules file into an object for the Prometheus operator.
//
// Each alert gets the label namespace, which aggregation drops, because an AlertmanagerConfig routes only alerts that have it.
func (s *Spec) prometheusRule(rules []byte) []byte {
	text := fmt.Appendf(nil, derivedRules+"apiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule\nmetadata:\n  name: %q\nspec:\n", s.Name)
	if !ruleNamespace().Match(rules) { // a user's edit may have added the label already
		rules = ruleSeverity().ReplaceAll(rules, fmt.Appendf(nil, "${0}${1}namespace: %q\n", s.Namespace))
	}
	for line := range strings.Lines(limitRules(rules, s.podJob())) {
		if line != "\n" {
			line = "  " + line
		}
		text = append(text, line...)
	}
	return text
}

const (
	restartPodsStep = "Restart the nodes in Kubernetes, one after the other: kubectl apply -k DIR/ && DIR/restart.sh"
	reloadedInPods  = "Tokens, users, namespaces and provided certificates need only: kubectl apply -k DIR/"

	separateSecretsStep = "Apply the Secrets: kubectl apply -k DIR/kubernetes/secrets" + nextLine +
		"That is enough for tokens, users, namespaces and provided certificates." + nextLine +
		"Then deploy kustomization.yaml and kubernetes/. For any other change, run afterwards: DIR/restart.sh"
)

// podSteps returns the steps that take node i out of Kubernetes, after it has left the cluster.
func (s *Spec) podSteps(i int) []string {
	return []string{
		"Apply the bundle. This restarts no other node: kubectl apply -k DIR/",
		fmt.Sprintf("Delete the old node's service, data and pod: kubectl -n %s delete --ignore-not-found --wait=false service/%s pvc/data-%[3]s pod/%[3]s",
			s.Namespace, s.serviceName(&s.Nodes[i]), s.podName(i)),
	}
}
