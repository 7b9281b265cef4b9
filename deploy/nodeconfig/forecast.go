package nodeconfig

import (
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/replica"
)

// PauseWarnings says whether the next start with this configuration will cause a grace period.
func (l *Loaded) PauseWarnings() config.Warnings {
	o := replica.Options{
		Marker:      l.Marker(),
		EarlierLife: func() string { return l.earlierLife(time.Now()) },
		HasServed:   func() bool { return l.signOfService() != "" },
	}
	switch cfg := &l.Config; {
	case cfg.Durable():
		o.Single, o.DataDir = true, cfg.DataDir
	case cfg.Clustered():
		o.NodeID, o.DataDir = cfg.Cluster.NodeID, cfg.Cluster.DataDir
		for _, m := range cfg.Cluster.Members {
			o.Members = append(o.Members, replica.Member{ID: m.ID})
		}
	default:
		return nil
	}

	warning, err := replica.ForecastPause(o)
	if err != nil {
		warning = "cannot tell whether to expect a grace period at the next start: " + err.Error()
	}
	if warning == "" {
		return nil
	}
	return config.Warnings{{Text: warning}}
}
