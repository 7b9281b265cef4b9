package nodeconfig

import (
	"github.com/ticketing-io/ticketing/internal/base/markerfile"
	"github.com/ticketing-io/ticketing/internal/bundle/revision"
)

// Marker returns the marker file beside the configuration.
func (l *Loaded) Marker() markerfile.File {
	if l.installation.file == "" {
		return markerfile.File{}
	}
	dataDir := l.Config.DataDir
	if l.Config.Clustered() {
		dataDir = l.Config.Cluster.DataDir
	}
	return markerfile.File{
		Path:   l.installation.path(revision.ServedFile),
		Server: markerfile.NewServer(l.installation.file, dataDir, l.Config.Listen),
	}
}
