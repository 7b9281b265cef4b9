package machine

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/deploy/bundle/volume"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

func TestARunningApplianceGainsAndLosesItsProxy(t *testing.T) {
	without, _ := newVolumes(t)
	installFiles(t, without)
	with := edited(without, outbound.File, "", `{"proxy": "proxy.example.com:3128"}`)
	for i, v := range []volume.Volume{with, without} {
		if _, err := store(v, time.Now()); err != nil {
			t.Fatal(err)
		}
		l, err := nodeconfig.LoadInstalled(config.Sources{File: filepath.Join(path(configDir), nodeconfig.SettingsFile)})
		if err != nil || (l.Outbound != nil) != (i == 0) {
			t.Errorf("after volume %d: got %v and error %v", i, l.Outbound, err)
		}
	}
}
