package nodeconfig

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/bundle/threeway"
)

const (
	// maxSecretDelay is how long a mounted Secret can be older than the credentials in effect before that is a problem.
	// With its default settings, the kubelet needs up to a minute and a half.
	maxSecretDelay = 3 * time.Minute
	// maxRevoked is the number of revoked credentials that a pod remembers.
	maxRevoked = 4096
)

var (
	errNotNewer = errors.New("the installed credentials are not newer")
	errLate     = errors.New("the kubelet has not updated the Secret yet")
)

// withInstalledCredentials returns the configuration with the credentials of a pod's immutable Secret, if they are the
// first ones or of a later revision.
func (l *Loaded) withInstalledCredentials() (*Loaded, error) {
	in := l.installation
	isNewer := l.taken() == nil || revision.Follows(in.revision, l.CredentialRevision())
	if !isNewer {
		return nil, errNotNewer
	}

	files := map[string][]byte{}
	for _, name := range []string{SettingsFile, tokensFile, credentialsFile} {
		files[name] = in.content(name)
	}
	c, err := credentialsOf(in.revision, files)
	if err != nil {
		return nil, err
	}
	return l.taking(c)
}

// withMountedCredentials returns the configuration with the credentials of a pod's mutable Secret.
func (l *Loaded) withMountedCredentials() (*Loaded, error) {
	secret := l.installation.mount(credentialsSuffix)
	files, err := secret.read(l.Config.Cluster.NodeID, revision.File, SettingsFile, tokensFile, credentialsFile)
	if err != nil {
		return nil, err
	}
	mounted, err := revision.Parse(files[revision.File])
	if err != nil {
		return nil, err
	}
	c, err := credentialsOf(mounted, files)
	if err != nil {
		return nil, err
	}
	if !hasNodeID(files[SettingsFile]) { // an emptied file is valid, and would open all namespaces
		return nil, fmt.Errorf("revision %s is invalid: %s is incomplete: it has no %s", mounted, SettingsFile, nodeIDKey)
	}

	err = l.checkMounted(c)
	if err != nil {
		return nil, err
	}
	next, err := l.taking(c)
	if err != nil {
		return nil, fmt.Errorf("revision %s is invalid: %w", mounted, err)
	}

	next.record.Pod.Ahead = 0
	if mounted.Descends(l.installation.revision) {
		next.waitingSettings = otherSettings(l.installation.content(SettingsFile), files[SettingsFile])
	}
	return next, nil
}

// hasNodeID reports whether a valid SettingsFile names its node.
func hasNodeID(data []byte) bool {
	settings, _ := parseSettings(SettingsFile, data)
	return hasID(settings, nodeIDKey)
}

// podTaking is taking for a pod. It refuses an empty list of users: a pod's admin server must answer the kubelet,
// and doesn't listen beyond loopback without a user.
func (l *Loaded) podTaking(c *revision.Credentials) (*Loaded, error) {
	r := *l.record
	r.Taken, r.Pod = c, r.Pod.after(r.Taken, c)
	next, err := l.with(&r)
	if err == nil && len(next.Credentials) == 0 {
		return nil, fmt.Errorf("%s has no user, and the node can't start without one", credentialsFile)
	}
	return next, err
}

// checkMounted returns an error unless the credentials of the mounted Secret may replace those in effect.
func (l *Loaded) checkMounted(c *revision.Credentials) error {
	own, installed, mounted := l.CredentialRevision(), l.installation.revision, c.Revision
	if l.taken() == nil && own.IsZero() {
		return nil
	}

	isAhead := l.record.Pod.Ahead != 0 || l.taken() == nil
	isLate := isAhead && time.Since(time.Unix(l.record.Pod.Ahead, 0)) < maxSecretDelay
	// Without this, a cluster whose newest bundle is lost could never change again.
	wasRestartedInto := !own.Descends(installed) && mounted.Descends(installed)

	switch {
	case revision.Follows(mounted, own), mounted.ID == own.ID && isAhead:
		return nil
	case mounted.ID == own.ID:
		return l.checkRevived(c, "remove them with ticketing generate, or the next change of the bundle accepts them")
	case own.Descends(mounted) && isLate:
		return errLate
	case own.Descends(mounted):
		return checkDescent(own, mounted)
	case wasRestartedInto:
		return l.checkRevived(c, "it is from another copy of the bundle, so revoke them in that copy too")
	}
	return checkDescent(own, mounted)
}

// checkRevived returns an error if credentials bring back one that the node has seen revoked. It stands in for the order
// of revisions, where that doesn't tell which is newer.
func (l *Loaded) checkRevived(c *revision.Credentials, cure string) error {
	var labels []string
	for id, label := range accessOf(c) {
		if slices.Contains(l.record.Pod.Revoked, id) {
			labels = append(labels, label)
		}
	}

	own := l.CredentialRevision()
	for _, w := range own.Withdrawn {
		isRevived := own.Cluster == c.Revision.Cluster && !c.Revision.Withdrawn.Covers(w.Name, w.Through)
		if isRevived {
			labels = append(labels, "operator certificate "+w.Name)
		}
	}

	if len(labels) == 0 {
		return nil
	}
	slices.Sort(labels)
	return fmt.Errorf("revision %s brings back revoked credentials; %s: %s", c.Revision, cure, strings.Join(labels, ", "))
}

// after returns the record of a pod whose credentials have changed. before may be nil.
func (p podRecord) after(before, next *revision.Credentials) *podRecord {
	had, has := accessOf(before), accessOf(next)
	revoked := slices.Concat(p.Revoked, slices.Sorted(maps.Keys(had)))
	revoked = slices.DeleteFunc(revoked, func(id string) bool { return has[id] != "" })

	p.Ahead, p.Revoked = time.Now().Unix(), nil
	p.Revoked = append(p.Revoked, revoked[max(0, len(revoked)-maxRevoked):]...)
	return &p
}

// accessOf returns the labels of all that gives access, by a hash. A client token keeps its hash when a rotation renames it.
func accessOf(c *revision.Credentials) map[string]string {
	labels := map[string]string{}
	if c == nil {
		return labels
	}
	tokens, _ := parseTokens(c.Tokens) // the node can't use an invalid list
	users, _ := parseCredentials(c.Users)
	rules, _ := parseSettings(SettingsFile, c.Rules)

	for _, e := range tokens {
		fields := strings.Fields(e.text)
		labels[digestOf(fields[len(fields)-1:])] = e.label
	}
	for _, e := range slices.Concat(users, rules) {
		if e.setting == nil || isGrant(e) {
			labels[digestOf([]string{e.text})] = e.label
		}
	}
	return labels
}

// otherSettings returns the keys that differ between two versions of SettingsFile, and that only a new pod takes.
func otherSettings(installed, mounted []byte) (keys []string) {
	before, _ := parseSettings(SettingsFile, installed) // the caller has used both
	after, _ := parseSettings(SettingsFile, mounted)
	was, is := threeway.Texts(before), threeway.Texts(after)

	for _, e := range slices.Concat(before, after) {
		needsRestart := !isRule(e) && e.id != membersKey // the members count only at the first start
		if needsRestart && was[e.id] != is[e.id] {
			keys = append(keys, e.setting.key())
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
