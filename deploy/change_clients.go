package deploy

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// This file puts the steps for clients in an order that ends no job.

// The beginnings of steps that StepsAfterApply recognizes.
const (
	clientsCommand    = "Give the clients their new " + clientfile.Name + "."
	allowBothStart    = "If jobs already use "
	newAddressesStart = "Unless the old addresses keep working too: "
	endMoveStart      = "If you have allowed both: "

	checkAddressesStep = "Check that each client's " + clientfile.Name + " lists a node that stays, as it does after the steps of add-node."
)

// nextLine continues a step.
const nextLine = "\n     "

// StepsAfterApply returns the steps that remain if "ticketing apply" runs at once, without the precautions for
// running jobs that come before it. It returns false if the change needs another step first.
func (c Change) StepsAfterApply() (rest []string, ok bool) {
	ok = len(c.Steps) == 0
	for _, step := range c.Steps {
		isPrecaution := strings.HasPrefix(step, allowBothStart) || strings.HasPrefix(step, endMoveStart) || step == checkAddressesStep ||
			strings.HasPrefix(step, newAddressesStart)
		switch {
		case isPrecaution:
		case strings.HasPrefix(step, applyCommand):
			ok = true
		case ok, strings.HasPrefix(step, clientsCommand):
			rest = append(rest, step)
		default:
			return nil, false
		}
	}
	return rest, ok
}

// clientsChange is the difference between the clients' files of two bundles.
type clientsChange struct {
	differs    bool
	newAddress bool
	oldFails   bool // the changed nodes reject an old file, or it lacks an address of theirs
	newFails   bool // the unchanged nodes reject a new file
}

// compareClientFiles compares the files of the clients that a bundle shares with a later one.
func (b *Bundle) compareClientFiles(later *Bundle) (c clientsChange) {
	for _, name := range b.below("clients") {
		file := clientDir(name) + "/" + clientfile.Name
		before, after := b.File(file), later.File(file)
		if before == nil || after == nil || bytes.Equal(before, after) {
			continue
		}
		c.differs = true
		was, errWas := clientfile.Parse(before)
		is, errIs := clientfile.Parse(after)
		if errWas != nil || errIs != nil {
			continue
		}

		known := func(address string) bool { return slices.Contains(was.Addresses, address) }
		newAddress := slices.ContainsFunc(is.Addresses, func(address string) bool { return !known(address) })
		c.newAddress = c.newAddress || newAddress
		c.oldFails = c.oldFails || newAddress || !accepts(was, is)
		c.newFails = c.newFails || !slices.ContainsFunc(is.Addresses, known) || !accepts(is, was)
	}
	return c
}

// accepts reports whether a client with a file is sure to complete its handshake with the nodes for which another file was made.
func accepts(has, needed clientfile.File) bool {
	lacksCertificate := needed.Cert != "" && has.Cert == ""
	trustsAll := (has.CA == "") == (needed.CA == "") && strings.Contains(has.CA, needed.CA)
	return has.UsesTLS() == needed.UsesTLS() && trustsAll && !lacksCertificate
}

// clientsSteps returns the step that brings the clients their files, if these have changed.
func (s *Spec) clientsSteps(c clientsChange) []string {
	if !c.differs {
		return nil
	}
	step := clientsCommand + s.installerHint("NAME")
	if c.newAddress {
		step += nextLine + "Running commands and libraries take the new addresses from it."
	}
	return []string{step}
}

// withClientsInOrder returns the change from one bundle to another, which has the Spec s. more are the steps that follow
// the one for the nodes.
//
// Clients get their files first if the old ones will fail. That also holds if the new ones fail until then: a running job
// keeps its connection, and needs the new file when a node ends that.
func (s *Spec) withClientsInOrder(before, after *Bundle, more []string) (Change, error) {
	nodes, err := installStep(after, false)
	if err != nil {
		return Change{}, err
	}

	was := before.renderedSpec()
	first, last := s.moveSteps(was, after.canApply(s))
	first = append(first, s.newAddressesSteps(was, after.canApply(s))...)
	first = append(first, s.republishSteps(was)...)
	if s.shutsOutClient(was) && after.canApply(s) {
		nodes += nextLine + "This ends the jobs that still use a token which is no longer allowed. To list them first, add --dry-run."
	}

	files := before.compareClientFiles(after)
	nodeSteps := stepsForNodes(before, after, nodes)
	if files.oldFails && files.newFails {
		nodeSteps[0] += nextLine + "Do this right after the previous step, because new runs can't connect between the two steps. " +
			"Choose a time when no jobs are scheduled."
	}
	clients := s.clientsSteps(files)
	if files.oldFails {
		return Change{Bundle: after, Steps: slices.Concat(first, clients, nodeSteps, more, last)}, nil
	}
	return Change{Bundle: after, Steps: slices.Concat(first, nodeSteps, more, clients, last)}, nil
}

// renderedSpec returns the Spec of the last render. It is empty if the manifest is damaged.
func (b *Bundle) renderedSpec() *Spec {
	m, _ := parseManifest(b.File(manifestFile))
	s := m.Cluster.withDefaults()
	return &s
}

// clientAddresses returns the addresses in the clients' files.
func (s *Spec) clientAddresses() (list []string) {
	for i := range s.Nodes {
		_, address, _ := s.addresses(i)
		list = append(list, address)
	}
	return list
}

// clientsHaveCA reports whether the clients' files have a CA.
func (s *Spec) clientsHaveCA() bool {
	return s.ClientTLS.Mode == TLSGenerated || s.ownCertificates() && s.ClientTLS.CA != ""
}

// mayLock returns the nodes' rule for which client may lock which key.
func (s *Spec) mayLock() func(client, key string) bool {
	var rules []service.Namespace
	for _, n := range s.keyNamespaces() {
		rules = append(rules, service.Namespace(n))
	}
	return service.MayLock(rules)
}

// prefixes returns the prefixes of the namespaces.
func (s *Spec) prefixes() (list []string) {
	for _, n := range s.keyNamespaces() {
		list = append(list, n.Prefix)
	}
	return list
}

// shutsOutClient reports whether a client of an earlier Spec is removed, or loses keys of a namespace that it had.
func (s *Spec) shutsOutClient(was *Spec) bool {
	could, can, prefixes := was.mayLock(), s.mayLock(), was.prefixes()
	return slices.ContainsFunc(was.Clients, func(c Client) bool {
		loses := func(prefix string) bool { return could(c.Name, prefix) && !can(c.Name, prefix) }
		return !slices.Contains(s.Clients, c) || slices.ContainsFunc(prefixes, loses)
	})
}

// moveSteps returns the first and the last steps for the jobs whose keys a new namespace takes away from their token:
// allow both tokens, switch, and remove the old one. The last has --apply, which refuses while a job needs the old token.
func (s *Spec) moveSteps(was *Spec, canApply bool) (first, last []string) {
	could, can, existing := was.mayLock(), s.mayLock(), was.prefixes()
	var flags string
	var taken, losers []string
	for _, prefix := range s.prefixes() {
		keeps := func(c Client) bool {
			return !slices.Contains(s.Clients, c) || !could(c.Name, prefix) || can(c.Name, prefix)
		}
		clients := slices.DeleteFunc(slices.Clone(was.Clients), keeps)
		if slices.Contains(existing, prefix) || len(clients) == 0 {
			continue
		}
		taken, flags = append(taken, fmt.Sprintf("%q", prefix)), flags+" --prefix "+display.ShellWord(prefix)
		for _, c := range clients {
			losers = append(losers, c.Name)
		}
	}
	if taken == nil {
		return nil, nil
	}

	token, which := losers[0], "the token "+losers[0]
	if slices.ContainsFunc(losers, func(name string) bool { return name != token }) {
		token, which = "OLD", "another token, OLD"
	}
	first = []string{fmt.Sprintf("%skeys below %s with %s, allow both tokens for now: ticketing generate add-client DIR %s%s",
		allowBothStart, strings.Join(taken, " or "), which, token, flags)}
	if canApply {
		flags += " --apply"
	}
	last = []string{
		endMoveStart + "name the new file in " + clientfile.Env + " of these jobs. Let running ones end, and restart those that never do.",
		fmt.Sprintf("%stake the keys away from %s: ticketing generate remove-client DIR %[2]s%s", endMoveStart, token, flags),
	}
	return first, last
}
