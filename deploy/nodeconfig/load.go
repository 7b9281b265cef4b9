package nodeconfig

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

// Loaded is a configuration, with what is known about its origin. It doesn't change when the files do.
type Loaded struct {
	Config      config.Config
	Warnings    config.Warnings
	Credentials []access.Credential
	Outbound    *outbound.Network // may be nil
	// Revision is that of the received files, or else that of the installed ones. In a pod, it is that of the credentials.
	// It may be zero.
	Revision revision.Revision
	// Kept describes the edits on the machine that override received files.
	Kept []string

	sources      config.Sources
	installation installation
	store        store
	record       *record           // nil for a server that no bundle manages
	received     map[string][]byte // the files of the record
	overlay      *overlay          // nil if only the installed files count
	contents     map[string][]byte // of the files in use, by their names; see remember
	hasCopies    bool              // contents has the merged files as install.sh copied them
	revocations  []revocation      // those in revokedFile
	replaced     string            // the ID of the revision that an installation has knowingly replaced; may be empty

	// Only a pod has these.
	refusals        []string // why it doesn't use a mounted Secret
	waitingSettings []string // the keys that have other values in the mounted Secret
}

// Load returns the configuration in effect. It is config.Load for the installed files, the received files and
// the file of admin credentials. It changes nothing on disk. Its error is config.Faults. Even then, the result
// has all values that are valid.
func Load(sources config.Sources) (*Loaded, error) {
	l, err := load(sources)
	if why := l.Returned(); why != "" {
		l.warn("the node could not start with the settings of revision %s, and uses the %s ones: %s", l.Revision, l.record.Fallback, why)
	}
	if why := l.Unconfirmed(); why != "" {
		l.warn("the node may accept credentials that were revoked, because %s; run ticketing apply with the newest bundle", why)
	}
	for _, why := range l.refusals {
		l.warn("the node refuses the Secret at %s", why)
	}
	return l, err
}

// load is Load without the warnings that a Manager logs as errors.
func load(sources config.Sources) (*Loaded, error) {
	l, installedErr := LoadInstalled(sources)
	if !l.Config.Clustered() || sources.File == "" || l.store == "" {
		return l, installedErr
	}
	found, unreadable := l.store.readRecord()
	if l.isPod(found) { // the Secrets and the other nodes make up for a damaged record
		return l.withSecrets(found)
	}
	if found == nil && !l.Config.Cluster.AllowApply {
		if len(l.installation.previous()) > 0 { // the node needs a record only to return to these
			l.record = l.installation.newRecord()
		}
		return l, installedErr
	}

	var err error
	l.installation, err = readInstallation(sources.File)
	if err != nil {
		return l, config.Faults{faultOf(err)}
	}
	if found == nil && l.installation.revision.IsZero() {
		return l, installedErr
	}

	l.record = l.installation.current(l.store, found)
	if unreadable == nil {
		l.received, unreadable = l.store.readFiles(l.record)
	}
	justInstalled := found == nil && l.installation.hasTwin(l.store)
	hasLostFiles := unreadable != nil && !justInstalled
	if hasLostFiles {
		l.record = l.installation.newRecord()
		l.record.Unconfirmed = filesLost
	}
	if found != nil && l.installation.supersedes(found) { // installers and appliances go back only if an admin insists
		l.replaced = l.store.credentialRevisionOf(found)
	}
	l.revocations, _ = l.installation.readRevocations() // rememberRevocations reports the error
	if l.record.changesFiles() {
		return l.with(l.record)
	}

	if len(l.forgotten()) > 0 {
		l, installedErr = l.with(l.record)
	}
	if hasLostFiles {
		l.warn("using only the installed files, because those from ticketing apply cannot be read: %v", unreadable)
	}

	next, err := l.keeping(found)
	if installedErr != nil { // the node may still start, with its previous settings
		return next, installedErr
	}
	if err != nil { // the new installation must be able to start
		l.record.Unconfirmed = takenUnusable
		l.warn("%v", err)
		return l, nil
	}
	return next, nil
}

// LoadInstalled is Load without anything in the data directory.
func LoadInstalled(sources config.Sources) (*Loaded, error) {
	l := &Loaded{sources: sources, installation: installation{file: sources.File}}
	err := l.load(sources)
	l.store = store(l.Config.Cluster.DataDir)
	if l.Config.Clustered() && sources.File != "" {
		var unreadable error
		l.installation, unreadable = readInstallation(sources.File)
		if unreadable != nil { // with allow_apply, Load fails too
			l.warn("the node would accept operator certificates that the bundle has withdrawn: %v", unreadable)
		}
		l.Revision = l.installation.revision
	}
	return l, err
}

// with returns the configuration that another record would give. The record's files must be stored.
func (l *Loaded) with(r *record) (*Loaded, error) {
	next := &Loaded{
		Config: l.Config, Revision: l.installation.revision,
		sources: l.sources, installation: l.installation, store: l.store, record: r, refusals: l.refusals,
		revocations: l.revocations, replaced: l.replaced,
	}
	err := next.loadMerged()
	if _, ok := errors.AsType[config.Faults](err); err != nil && !ok {
		err = config.Faults{faultOf(err)}
	}
	return next, err
}

func (l *Loaded) loadMerged() (err error) {
	l.received, err = l.store.readFiles(l.record)
	if err != nil {
		return err
	}
	if l.Received() {
		l.Revision, err = revision.Parse(l.received[revision.File])
		if err != nil {
			return err
		}
	}

	sources := l.sources
	l.overlay = newOverlay(l)
	sources.Merged = l.overlay
	sources.Data, err = l.mergeSettings()
	if err == nil && l.InPod() {
		err = l.overlayPod()
	}
	if err != nil {
		return err
	}
	l.mergeLists()
	dropped := l.dropForgotten()
	err = l.load(sources)
	l.noteUnusedLists()
	l.noteForgotten(dropped)

	if l.Received() && !l.Config.Cluster.AllowApply {
		l.warn("the files from ticketing apply stay in effect until install.sh runs")
	}
	return err
}

// load reads a configuration and its admin credentials.
func (l *Loaded) load(sources config.Sources) (err error) {
	l.Config, l.Warnings, err = config.Load(sources)
	l.remember()
	if err != nil {
		return err
	}
	l.Credentials, err = Credentials(&l.Config)
	if err != nil {
		fault := faultOf(err)
		fault.Key, fault.Source = "admin.credentials_file", sources.File
		return config.Faults{fault}
	}
	l.Credentials = slices.DeleteFunc(l.Credentials, IsRemoval) // see standIn
	if err := l.loadOutbound(); err != nil {
		return config.Faults{faultOf(err)}
	}
	return nil
}

// faultOf returns the fault for an error with one of the node's files.
func faultOf(err error) config.Note {
	return config.Note{Text: err.Error(), Unreadable: errors.Is(err, fs.ErrPermission)}
}

// Credentials returns the admin credentials of a configuration, or none if it has no file for them. The result has
// no Removal, except as a standIn.
func Credentials(cfg *config.Config) ([]access.Credential, error) {
	file := cfg.Admin.CredentialsFile
	if file == "" {
		return nil, nil
	}
	if text, ok := cfg.MergedContent(file); ok {
		return access.Parse(text)
	}
	list, err := access.ReadFile(file)
	return slices.DeleteFunc(list, IsRemoval), err
}

// remember keeps the content of the files in use, so that a later plan can compare it even if the files were
// replaced. Of the merged files, it keeps the bundle's version.
func (l *Loaded) remember() {
	l.contents = map[string][]byte{}
	if !l.Config.Clustered() {
		return
	}
	for _, path := range l.files() {
		l.contents[l.nameOf(path)], _ = readOptional(path) // config.Load has reported the error
	}
	for _, name := range []string{SettingsFile, tokensFile, credentialsFile} {
		l.contents[name], _ = l.delivered(name) // stage reports the error
	}
	l.hasCopies = l.installation.hasCopies()
}

// delivered returns a file as another node, the last apply or the installation has delivered it, without edits on
// the machine.
func (l *Loaded) delivered(name string) ([]byte, error) {
	if data, ok := l.takenList(name); ok {
		return data, nil
	}
	if data, ok := l.received[name]; ok {
		return data, nil
	}
	return l.installation.original(name)
}

// files returns the files that a reload reads, by the settings that name them.
func (l *Loaded) files() map[string]string {
	files := map[string]string{}
	values := l.Config.Settings()
	for i, k := range keys() {
		if k.Value == "FILE" && k.Reload && values[i].Value != "" {
			files[k.Name] = values[i].Value
		}
	}
	for _, r := range l.Config.Receivers {
		for key, path := range map[string]string{"url_file": r.URLFile, "routing_key_file": r.RoutingKeyFile, "ca_file": r.CAFile} {
			if path != "" {
				files[fmt.Sprintf("%s of the receiver %s", key, r.Name)] = path
			}
		}
	}
	return files
}

// nameOf returns the name that a file has in the bundle. For a file that no bundle can have, it returns the path.
func (l *Loaded) nameOf(path string) string {
	for name, stored := range l.overlay.storedPaths() {
		if stored == path {
			return name
		}
	}
	name, err := filepath.Rel(filepath.Dir(l.sources.File), path)
	name = filepath.ToSlash(name)
	if err != nil || !Accepted(name) {
		return path
	}
	return name
}

// Received reports whether files from an apply are in effect.
func (l *Loaded) Received() bool { return l.record != nil && len(l.record.Files) > 0 }

// Returned says why the node doesn't use the settings of its revision, or is empty.
func (l *Loaded) Returned() string {
	if l.record == nil {
		return ""
	}
	return l.record.Returned
}

// Unconfirmed says why the node may accept credentials that an apply has revoked, or is empty.
func (l *Loaded) Unconfirmed() string {
	if l.record == nil {
		return ""
	}
	return l.record.Unconfirmed
}

func (l *Loaded) warn(format string, args ...any) {
	l.Warnings = append(l.Warnings, config.Note{Source: l.sources.File, Text: fmt.Sprintf(format, args...)})
}
