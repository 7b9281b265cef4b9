package nodeconfig

import (
	"fmt"

	"github.com/ticketing-io/ticketing/core/config/outbound"
)

// loadOutbound reads outbound.File of the revision in effect. No setting names that file, so a revision without it turns it off.
func (l *Loaded) loadOutbound() (err error) {
	if !l.Config.Clustered() || l.sources.File == "" {
		return nil
	}
	data := l.received[outbound.File]
	if !l.Received() {
		data, err = readOptional(l.installation.path(outbound.File))
	}
	if err != nil || data == nil {
		return err
	}
	l.contents[outbound.File] = data
	l.Outbound, err = outbound.Parse(data)
	if err != nil {
		return fmt.Errorf("%s: %w; render the bundle again", outbound.File, err)
	}
	return nil
}
