package nodeconfig

import (
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/markerfile"
)

func TestMarkerNamesTheServerByItsSettings(t *testing.T) {
	m := running(t)
	node := m.started.Load()
	want := markerfile.NewServer(filepath.Join(m.etc, SettingsFile), node.Config.Cluster.DataDir, node.Config.Listen)
	if got := node.Marker().Server; got != want {
		t.Errorf("a cluster node: got %+v, want %+v", got, want)
	}

	file := filepath.Join(m.etc, "drill.toml")
	m.write(file, []byte("listen = '127.0.0.1:1'\ndata_dir = '/srv/drill'\n"))
	single, err := LoadInstalled(config.Sources{File: file})
	if err != nil {
		t.Fatal(err)
	}
	want = markerfile.NewServer(file, "/srv/drill", "127.0.0.1:1")
	if got := single.Marker().Server; got != want {
		t.Errorf("a single server: got %+v, want %+v", got, want)
	}
}
