package deploy

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// This file decides what the console may change. See cmd/ticketing/internal/servecmd/editor/DESIGN.md.

// maxWithdrawalLead is how far in the future a withdrawal from the console may end. It also delays that admin's next certificate.
const maxWithdrawalLead = 24 * time.Hour

func (c *checker) consoleChanges() {
	switch {
	case !c.s.ConsoleChanges:
	case c.s.inPods(), c.s.has(TargetCompose), slices.Contains(c.s.Targets, TargetCompose):
		c.fault("console_changes", "containers get their files from the bundle, which would undo the console's changes: remove it")
	case !c.s.takesApply():
		c.fault("console_changes", "needs %s on all nodes: turn that on, or remove console_changes", applySetting)
	}
}

// CheckConsoleChange returns an error unless two pulled bundles differ only in their clients, users and receivers.
func CheckConsoleChange(before, after *Bundle, now time.Time) error {
	was, errWas := before.fixedParts()
	is, errIs := after.fixedParts()
	if err := cmp.Or(errWas, errIs); err != nil {
		return err
	}
	all := maps.Clone(was)
	maps.Copy(all, is)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		isRemoved := is[name] == fixedPart{}
		isAllowed := was[name] == is[name] || isRemoved && was[name].removable
		if !isAllowed {
			return fmt.Errorf("the console can't change %s", name)
		}
	}
	return checkWithdrawals(before, after, now)
}

// fixedPart is something that the console can neither add nor change.
type fixedPart struct {
	content   string
	removable bool
}

// fixedParts has a bundle's fixed parts, by names that contain no secret.
type fixedParts map[string]fixedPart

func (p fixedParts) add(name string, value any) { p[name] = fixedPart{content: meaningOf(value)} }

// fixedParts returns all of a description except the editable parts. So whatever a later version adds is fixed.
func (b *Bundle) fixedParts() (fixedParts, error) {
	m, err := parseManifest(b.File(manifestFile))
	if err != nil {
		return nil, err
	}
	s, parts := m.Cluster.withDefaults(), fixedParts{}
	parts.add("the removed nodes", strings.Join(m.Removed, " "))
	parts.add("the new nodes", strings.Join(m.Newcomers, " "))
	parts.addSettings(b, SpecFile, s.Settings)
	if err := parts.addOtherCredentials(b, &s); err != nil {
		return nil, err
	}
	s.Clients, s.Admins, s.Settings = nil, nil, nil
	for name, value := range s.statements() {
		parts.add(name, value)
	}

	for _, f := range b.Files {
		base := path.Base(f.Path)
		isEditable := webhookSecretName().MatchString(f.Path)
		isCoveredAbove := base == SpecFile || base == "tokens" || base == "admin-credentials"
		switch {
		case !isDescribed(f.Path), isEditable, isCoveredAbove:
		case base == "ticketing.toml":
			var table map[string]any
			if err := safedecode.Settings.TOML(b.text(f.Path), &table); err != nil {
				return nil, fmt.Errorf("%s: %w", f.Path, err)
			}
			parts.addSettings(b, f.Path, table)
		default:
			hasOwner := strings.HasPrefix(f.Path, clientDir("")) || strings.HasPrefix(f.Path, adminDir(""))
			parts[f.Path] = fixedPart{sum(bytes.TrimSpace(b.text(f.Path))), hasOwner}
		}
	}
	return parts, nil
}

// addSettings adds the server settings of a file.
func (p fixedParts) addSettings(b *Bundle, file string, table map[string]any) {
	set := map[string]any{}
	flatten(set, "", table) // it copies the lists
	for _, namespace := range tablesOf(set[namespaceSetting]) {
		namespace["clients"] = namespace["clients"] != nil // without a list, it admits everybody
		delete(namespace, "observers")
	}
	for _, receiver := range tablesOf(set[receiverSetting]) {
		if namesOtherFile(receiver) {
			name := fmt.Sprintf("the receiver %q in %s, which uses a file outside the bundle", receiver["name"], file)
			p[name] = fixedPart{meaningOf(receiver), true}
		}
	}
	delete(set, receiverSetting)

	generated := map[string]any{webhookSetting: webhookFile, clusterNameSetting: b.renderedSpec().Name} // see withWebhook
	for name, value := range set {
		if sameValue(value, generated[name]) {
			continue
		}
		p.add(name+" in "+file, value)
		if named, _ := value.(string); webhookSecretName().MatchString(named) { // such as the heartbeat's URL
			p.add(named, sum(b.text(named)))
		}
	}
}

// namesOtherFile reports whether a receiver reads a file that isn't one of the bundle's secrets for receivers.
func namesOtherFile(receiver map[string]any) bool {
	return slices.ContainsFunc(receiverFileKeys, func(key string) bool {
		name, _ := receiver[key].(string)
		isSecret := webhookSecretName().MatchString(name) && name != outbound.File
		return receiver[key] != nil && !isSecret
	})
}

// addOtherCredentials adds the credentials that were added to the nodes' files by hand, and Prometheus' user, whose
// token may be replaced.
func (p fixedParts) addOtherCredentials(b *Bundle, s *Spec) error {
	tokens, errTokens := b.tokens()
	for _, c := range s.Clients {
		delete(tokens, c.Name)
		delete(tokens, c.Name+newSuffix)
	}
	users, errUsers := b.credentials()
	for _, a := range s.Admins {
		delete(users, a.Name)
	}
	if user, exists := users[metricsUser]; exists && s.metrics() {
		user.Hash = ""
		users[metricsUser] = user
	}
	p.add("client tokens that "+SpecFile+" doesn't list", tokens)
	p.add("admin tokens that "+SpecFile+" doesn't list", users)
	return cmp.Or(errTokens, errUsers)
}

// checkWithdrawals returns an error if a former admin could apply bundles again, or if nobody could.
func checkWithdrawals(before, after *Bundle, now time.Time) error {
	was, errWas := before.Revision()
	is, errIs := after.Revision()
	if err := cmp.Or(errWas, errIs); err != nil {
		return err
	}
	for _, w := range was.Withdrawn {
		if !is.Withdrawn.Covers(w.Name, w.Through) {
			return fmt.Errorf("the console can't make the operator certificate of %s valid again", w.Name)
		}
	}
	for _, w := range is.Withdrawn {
		isNew := !was.Withdrawn.Covers(w.Name, w.Through)
		if isNew && w.Through.Sub(now) > maxWithdrawalLead {
			return fmt.Errorf("the withdrawal of the operator %s is dated in the future: check the nodes' clocks", w.Name)
		}
	}
	for _, name := range before.below("admins") {
		cert := before.operator(name)
		if cert == nil {
			continue
		}
		isRemoved := after.operator(name) == nil
		if isRemoved != is.Withdrawn.Covers(name, cert.NotBefore) {
			return fmt.Errorf("the operator certificate of %s must be removed and withdrawn together", name)
		}
	}
	if before.hasOperator() && !after.hasOperator() {
		return errors.New("the console can't remove the last admin who has an operator certificate")
	}
	return nil
}
