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
	place := l.Config.Place
	if path != place.Marker {
		return markerfile.File{Path: path, Server: markerfile.NewServer(l.installation.file, dataDir, l.Config.Listen)}
	}

	// After a server on all interfaces, several hosts share a place. Their servers must not obey each other's records.
	owner := cmp.Or(l.installation.file, path+"@"+place.Host)
	server := markerfile.NewServer(owner, dataDir, cmp.Or(place.Listen, l.Config.Listen))
	return markerfile.OfAddress(path, place.DataDir, server)
}

// markerPath returns the path of the marker file, or "". One beside the configuration comes before that of the
// address, because it also knows the directories that the configuration has named before.
func (l *Loaded) markerPath() string {
	if l.installation.file == "" {
		return l.Config.Place.Marker
	}
	installed := l.installation.path(revision.ServedFile)
	if _, err := os.Stat(installed); err != nil {
		return cmp.Or(l.Config.Place.Marker, installed)
	}
	return installed
}
