package deploy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// Change is a changed bundle and what the operator must do to roll it out.
type Change struct {
	Bundle *Bundle
	// Steps are instructions for the operator, in order.
	Steps []string
	// EndsWithRotation is set if the last step ends with the next command of a CA's rotation, which needs the keys of the CAs.
	EndsWithRotation bool
}

// rerender renders a bundle again from its own Spec.
func rerender(b *Bundle, o Options, change change) (*Bundle, error) {
	s, err := b.Spec()
	if err != nil {
		return nil, err
	}
	o.Keep, o.change = b, change
	return Render(s, o)
}

const applyCommand = "Bring the change to the nodes: ticketing apply DIR"

// applyStep returns the step that brings the new files to nodes that accept "ticketing apply".
func (s *Spec) applyStep() string {
	if !s.has(TargetCompose) || s.onLoopback() {
		return applyCommand
	}
	const inNetwork = `%s run --rm --no-deps -v "$(realpath DIR):/bundle:ro,z" %s apply /bundle`
	return applyCommand + "\n     From outside the containers' network: " + fmt.Sprintf(inNetwork, composeCommand("DIR"), s.Nodes[0].ID)
}

// operatorCommand returns the line that runs a command such as "status" against the cluster of the bundle in dir.
// Only a container reaches the cluster ports of containers, unless they are published.
func (s *Spec) operatorCommand(dir, command string) string {
	switch {
	case s.has(TargetCompose) && !s.onLoopback():
		return fmt.Sprintf("%s run --rm --no-deps -T %s %s", composeCommand(dir), s.Nodes[0].ID, command)
	case s.has(TargetKubernetes):
		return fmt.Sprintf("kubectl -n %s exec -i statefulset/%s -- ticketing %s", s.Namespace, s.Name, command)
	}
	return fmt.Sprintf("ticketing %s --bundle %s", command, dir)
}

// installerHint returns a sentence on installing a client, unless the clients are likely to be containers.
func (s *Spec) installerHint(client string) string {
	if s.has(TargetCompose, TargetKubernetes) {
		return ""
	}
	return " For each machine: ticketing generate installer DIR --client " + client + " | ssh root@HOST sh"
}

// StartsWithApply reports whether the first step is "ticketing apply".
func (c Change) StartsWithApply() bool {
	return len(c.Steps) > 0 && strings.HasPrefix(c.Steps[0], applyCommand)
}

// canApply reports whether "ticketing apply" can bring a rendered bundle to its nodes. The earlier
// bundle, which they have, must allow that too.
func (b *Bundle) canApply(s *Spec) bool {
	before, err := parseManifest(b.before)
	if err != nil {
		return s.takesApply()
	}
	return s.takesApply() && !before.lacksRevision() && before.Cluster.takesApply()
}

// installStep returns the step that brings the files of a rendered bundle to the nodes. With keys, they
// contain new private keys.
func installStep(b *Bundle, keys bool) (string, error) {
	s, err := b.Spec()
	if err != nil {
		return "", err
	}
	step := s.applyStep()
	if !b.canApply(&s) {
		step = s.installStep(keys)
	}
	for _, other := range s.otherTargets() {
		step += "\n     Or: " + other.installStep(keys)
	}
	if b.appliesSecretsSeparately() {
		step = separateSecretsStep
	}
	return step, nil
}

// installStep returns the step that brings the new files to the nodes without "ticketing apply".
func (s *Spec) installStep(keys bool) string {
	options := "--restart"
	if keys {
		options += " --replace-keys"
	}
	switch s.Target {
	case TargetSystemd, TargetDeb:
		return "Install each node again, one at a time: ticketing generate installer DIR ID | ssh root@HOST sh -s -- " + options
	case TargetAppliance:
		return "Send each node its new " + volumeFile + ", one at a time:\n     " +
			"ticketing appliance configure DIR/nodes/ID/" + volumeFile + " --admin URL --credential-file FILE --ca FILE"
	case TargetCompose:
		var ids []string
		for _, n := range s.Nodes {
			ids = append(ids, n.ID)
		}
		const step = `Reload the files in the containers: for id in %s; do %s exec "$id" ticketing reload; done`
		return fmt.Sprintf(step, strings.Join(ids, " "), composeCommand("DIR"))
	case TargetKubernetes:
		if keys {
			return restartPodsStep
		}
		return restartPodsStep + nextLine + reloadedInPods
	}
	return "Run ticketing reload for each node, and restart one at a time if it says so. If it runs on another machine, copy its directory there first."
}

// withInstallStep returns a Change whose first step brings the files to the nodes.
func withInstallStep(b *Bundle, err error, keys bool, steps ...string) (Change, error) {
	if err != nil {
		return Change{}, err
	}
	first, err := installStep(b, keys)
	return Change{Bundle: b, Steps: append([]string{first}, steps...)}, err
}

// Update renders a bundle again with a changed Spec.
func Update(b *Bundle, s Spec, o Options) (Change, error) {
	o.Keep = b
	out, err := Render(s, o)
	if err != nil {
		return Change{}, err
	}

	before, _ := b.Revision() // a bundle without one differs from every revision
	after, err := out.Revision()
	nodesStay := before.ID == after.ID && !s.inPods() && !b.changesCollector(out)
	if nodesStay {
		return Change{Bundle: out, Steps: s.clientsSteps(b.compareClientFiles(out))}, err
	}
	return s.withClientsInOrder(b, out, nil)
}

// updateSpec renders a bundle again with a changed Spec. The steps follow the one for the nodes.
func updateSpec(b *Bundle, s Spec, o Options, steps ...string) (Change, error) {
	o.Keep = b
	out, err := Render(s, o)
	if err != nil {
		return Change{}, err
	}
	return s.withClientsInOrder(b, out, steps)
}

// Renew replaces the certificates and keys of nodes, clients and operators, but not the CAs.
func Renew(b *Bundle, o Options) (Change, error) {
	out, err := rerender(b, o, change{renew: true})
	c, err := withInstallStep(out, err, true,
		"Give the other operators their directories again, and the clients that have a certificate their client.json.")
	if err != nil {
		return Change{}, err
	}

	s, err := out.Spec()
	expired := b.expiredNodes(o.Now)
	switch {
	case len(expired) == 0 || !out.canApply(&s):
	case len(expired) == len(b.below("nodes")):
		c.Steps[0] = "The nodes' certificates have expired, so apply can't connect. " + s.expiredStep()
	default:
		const step = "apply can't connect to a node whose certificate has expired. Do this only for %s: %s"
		c.Steps = slices.Insert(c.Steps, 1, fmt.Sprintf(step, strings.Join(expired, ", "), s.expiredStep()))
	}
	return c, err
}

// expiredStep is installStep for nodes whose certificates have expired. They keep their program, because another one
// needs a restart, which waits for a healthy cluster.
func (s *Spec) expiredStep() string {
	if s.has(TargetSystemd) {
		return "Install each node again, one at a time: ticketing generate installer DIR ID --no-program | ssh root@HOST sh -s -- --restart --replace-keys"
	}
	return s.installStep(true)
}

// expiredNodes returns the IDs of the nodes whose certificates have expired. The zero time stands for now.
func (b *Bundle) expiredNodes(now time.Time) (ids []string) {
	if now.IsZero() {
		now = time.Now()
	}
	for _, id := range b.below("nodes") {
		series, err := certs.Parse(b.text(nodeDir(id) + "/" + nodeCert))
		if err == nil && now.After(series.At(now).NotAfter) {
			ids = append(ids, id)
		}
	}
	return ids
}

// RotateToken adds a second token for a client to the nodes. The client uses its old token until
// FinishToken, because a node rejects the new one until it has reloaded its files.
//
// The name can also be that of a console user, or "prometheus". Their tokens are replaced in one step.
// If a client has the same name, "admins/NAME" means the user.
func RotateToken(b *Bundle, client string, o Options) (Change, error) {
	if user := b.userNamed(client); user != "" {
		return rotateUser(b, user, o)
	}
	out, err := rerender(b, o, change{token: client})
	return withInstallStep(out, err, false,
		fmt.Sprintf("When all nodes have it, switch the client to the new token: ticketing generate rotate-token DIR %s --finish", client))
}

// RestartRotation is RotateToken for a client whose second token may have been lost. It replaces that token if there is one.
func RestartRotation(b *Bundle, client string, o Options) (Change, error) {
	out, err := rerender(b, o, change{token: client, again: true})
	return withInstallStep(out, err, false)
}

// FinishToken gives a client the token that RotateToken added, and removes the old one from the
// nodes.
func FinishToken(b *Bundle, client string, o Options) (Change, error) {
	if user := b.userNamed(client); user != "" {
		return Change{}, fmt.Errorf("the token of the user %q is replaced in one step: leave out --finish", user)
	}
	out, err := rerender(b, o, change{finish: client})
	if err != nil {
		return Change{}, err
	}
	s, err := out.Spec()
	if err != nil {
		return Change{}, err
	}
	last, err := installStep(out, false)
	return Change{Bundle: out, Steps: []string{
		s.deliverStep(client),
		"Check that each machine has it, because the next step invalidates the old token." + nextLine +
			"Running jobs read the new file themselves. Restart only programs that were given the token itself instead of a file.",
		last,
	}}, err
}

// RotateCA performs one step of replacing ClusterCA or ServiceCA. Each step must be rolled out
// everywhere before the next one.
func RotateCA(b *Bundle, name string, step CAStep, o Options) (Change, error) {
	if name != ClusterCA && name != ServiceCA {
		return Change{}, fmt.Errorf("invalid CA %q: use %s or %s", name, ClusterCA, ServiceCA)
	}
	out, err := rerender(b, o, change{ca: name, step: step})
	users := "Give all clients, console users and Prometheus their directories again. %s."
	if name == ClusterCA {
		users = "Give the operators their directories again. %s."
	}
	continueWith := func(next CAStep, keys bool, effect string) (Change, error) {
		command := fmt.Sprintf("When all of them have the new files, continue: ticketing generate rotate-ca DIR %s --step %s", name, next)
		c, err := withInstallStep(out, err, keys, fmt.Sprintf(users, effect), command)
		c.EndsWithRotation = err == nil
		return c, err
	}
	switch step {
	case CABegin:
		return continueWith(CASwitch, false, "They then trust both CAs")
	case CASwitch:
		return continueWith(CAFinish, true, "The new CA has signed all certificates")
	}
	last := "Delete the key of the old CA from your offline storage."
	if out.HasCAKeys() {
		last = fmt.Sprintf("Move the key of the new CA offline, DIR/%s, and delete the key of the old one there.", caFile(name, "-key"))
	}
	return withInstallStep(out, err, false, fmt.Sprintf(users, "They then trust only the new CA"), last)
}
