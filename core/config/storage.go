package config

import (
	"path/filepath"
	"strings"
)

// ContainerEnv is set by the container image. It names the default data directory there, and makes the server insist
// on a mounted volume.
const ContainerEnv = "TICKETING_CONTAINER_DATA_DIR"

// Place is where a single server stores its locks if no setting chooses a data directory.
type Place struct {
	DataDir string
	// Marker is the path of the marker file, outside DataDir. It may be empty.
	Marker string
	// Host is the host's name in the server's address, or else its IP address. Listen always has the IP address.
	Host, Listen string
}

// StateDir returns Ticketing's state directory, that of systemd or else of the user. It returns "" if none is known.
func StateDir(env func(string) (string, bool)) string {
	for _, place := range []struct{ variable, below string }{
		{"STATE_DIRECTORY", ""}, {"XDG_STATE_HOME", "ticketing"}, {"HOME", ".local/state/ticketing"},
		{"LOCALAPPDATA", "ticketing"}, // Windows
	} {
		dir, _ := env(place.variable)
		if place.variable == "STATE_DIRECTORY" { // a unit can have several
			dir, _, _ = strings.Cut(dir, ":")
		}
		if filepath.IsAbs(dir) {
			return filepath.Join(dir, place.below)
		}
	}
	return ""
}

// storage decides between memory, data_dir and the default place. defaultPlace may be nil.
func (c *checker) storage(defaultPlace func(listen string) (Place, error)) {
	if c.InMemory && c.Clustered() {
		c.fault("in_memory", "only valid for a single server, but cluster settings make this a cluster node; "+
			"remove this setting, or the cluster settings")
		return
	}
	if c.InMemory && c.DataDir != "" {
		c.chooseMemoryOrDisk()
	}

	isChosen := c.InMemory || c.DataDir != "" || c.Clustered()
	if isChosen || defaultPlace == nil || c.faults != nil {
		return
	}
	place, err := defaultPlace(c.Listen)
	if err != nil {
		c.fault("data_dir", "%v", err)
		return
	}
	c.DataDir, c.Place = place.DataDir, place
}

// chooseMemoryOrDisk treats in_memory and data_dir as one setting, so that a flag can override a file.
func (c *checker) chooseMemoryOrDisk() {
	memory, disk := c.sources["in_memory"], c.sources["data_dir"]
	switch {
	case memory.precedence > disk.precedence:
		c.DataDir = ""
		c.sources["data_dir"] = memory
	case memory.precedence < disk.precedence:
		c.InMemory = false
		c.sources["in_memory"] = disk
	default:
		c.fault("in_memory", "conflicts with data_dir (%s); set only one of them", disk)
	}
}
