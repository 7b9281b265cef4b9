package nodeconfig

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// previousFile has the record's Previous for an installation. It lies beside the installed files, so that root doesn't
// write the server's record, and so that it outlasts the data directory in a restore.
const previousFile = CopiesDir + "/previous.json"

const previousFormat = 1

// previousForm is the content of previousFile.
type previousForm struct {
	Format int `json:"format"`
	// Revision is the ID of the installed revision. An installer can have left the file of another one behind.
	Revision string            `json:"revision"`
	Values   map[string]string `json:"values"`
}

func encodePrevious(installed revision.Revision, values map[string]string) []byte {
	data, _ := json.Marshal(previousForm{previousFormat, installed.ID, values}) // strings can't fail
	return append(data, '\n')
}

// previous returns the values to which the node returns if it can't start with the installed ones.
func (in installation) previous() map[string]string {
	var form previousForm
	err := safedecode.Settings.JSON(in.content(previousFile), &form)
	if err != nil || form.Format != previousFormat || form.Revision != in.revision.ID {
		return nil // the node can start without the file
	}
	return form.Values
}

// previousFor returns the values with which the node has last started, for the keys that need a restart to get
// those of a new SettingsFile.
func (l *Loaded) previousFor(settings []byte) map[string]string {
	next, _, _ := config.Load(config.Sources{Data: settings, Elsewhere: true}) // install.sh checks it with its files
	values := valuesOf(&l.Config, config.NeedRestart(l.Config, next))

	// The node has not started with the configuration in effect if an earlier change still has previous values.
	if l.record != nil && l.record.Fallback != installedSettings {
		maps.Copy(values, l.record.Previous)
	}

	wanted := valuesOf(&next, slices.Collect(maps.Keys(values)))
	maps.DeleteFunc(values, func(key, value string) bool { return value == wanted[key] || !mayReturn(key) })
	return values
}

// mayReturn reports whether a key may return to its value before an installation. An apply can't change the others.
// Their earlier values would make the node forget its locks, or undo a change to access rights.
func mayReturn(key string) bool {
	if namesFile(key) {
		return key == "admin.audit_file"
	}
	return !slices.Contains([]string{"data_dir", "cluster.data_dir", nodeIDKey, membersKey, insecureKey, allowKey}, key)
}

// valuesOf returns the values of some keys.
func valuesOf(cfg *config.Config, keys []string) map[string]string {
	values := map[string]string{}
	for _, s := range cfg.Settings() {
		if slices.Contains(keys, s.Key) {
			values[s.Key] = s.Value
		}
	}
	return values
}
