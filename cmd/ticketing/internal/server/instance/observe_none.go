//go:build noobservers

package instance

import "github.com/ticketing-io/ticketing/core/node"

// observe sets no observers, so metrics stay empty. The tag noobservers is only for the benchmark that
// measures the cost of telemetry (cmd/peers/telemetry.sh).
func (i *Instance) observe(o node.Options) node.Options { return o }
