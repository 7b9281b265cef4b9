package machine

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/bundle/collector"
	"github.com/ticketing-io/ticketing/deploy/bundle/volume"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

// validate returns an error unless the directory next, which was made from a volume, can replace dir. It doesn't
// trust the server, so it ignores the data directory.
func validate(dir, next string, v volume.Volume, now time.Time) error {
	// The old files may be invalid by now, for example with an expired certificate.
	old, _ := nodeconfig.LoadInstalled(config.Sources{File: filepath.Join(dir, nodeconfig.SettingsFile)})
	if !old.Config.Clustered() {
		return withCure(nodeconfig.FixedError{What: "a single server into a node of a cluster"})
	}
	loaded, err := nodeconfig.LoadInstalled(config.Sources{File: filepath.Join(next, nodeconfig.SettingsFile)})
	return withCure(cmp.Or(nodeconfig.CheckUpload(old, loaded, err, now), checkServices(v)))
}

// needBoot returns the changed files that the operating system can't take while it runs. They don't keep the other files
// from being stored, because a revocation must not wait for a restart.
func needBoot(files map[string][]byte) (names []string) {
	installed := map[string]string{
		volume.NetworkFile:    path(networkFile),
		nodeconfig.EnvFile:    filepath.Join(path(configDir), nodeconfig.EnvFile),
		collector.HeadersFile: filepath.Join(path(configDir), collector.HeadersFile),
	}
	for name, file := range installed {
		data, _ := os.ReadFile(file) // most nodes have none of them
		if !bytes.Equal(data, files[name]) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func checkServices(v volume.Volume) error {
	_, _, err := volume.ParseServices(v.Files[volume.ServicesFile])
	return err
}

// withCure adds to a nodeconfig.FixedError how to make the change.
func withCure(err error) error {
	if _, ok := errors.AsType[nodeconfig.FixedError](err); ok {
		return fmt.Errorf("an upload %w: attach appliance.iso to the machine and restart it", err)
	}
	return err
}
