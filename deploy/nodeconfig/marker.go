package nodeconfig

import (
	"cmp"
	"os"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/base/markerfile"
)

// Marker returns the server's marker file.
func (l *Loaded) Marker() markerfile.File {
	path := l.markerPath()
	if path == "" {
		return markerfile.File{}
	}
	dataDir := l.Config.DataDir
	if l.Config.Clustered() {
		dataDir = l.Config.Cluster.DataDir
	}
	owner := cmp.Or(l.installation.file, path)
	return markerfile.File{Path: path, Server: markerfile.NewServer(owner, dataDir, l.Config.Listen)}
}

// markerPath returns the path of the marker file, or "". One beside the configuration comes before that of a default
// data directory, because it also knows the directories that the configuration has named before.
func (l *Loaded) markerPath() string {
	if l.installation.file == "" {
		return l.Config.DefaultMarker
	}
	installed := l.installation.path(revision.ServedFile)
	if _, err := os.Stat(installed); err != nil {
		return cmp.Or(l.Config.DefaultMarker, installed)
	}
	return installed
}
