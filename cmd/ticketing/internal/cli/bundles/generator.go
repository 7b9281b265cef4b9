package bundles

import (
	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/deploy"
)

// generator adapts deploy.Generator to the admin API.
type generator struct{ deploy.Generator }

// NewGenerator returns the generator behind the page Deploy.
func NewGenerator(version string) api.Generator { return generator{deploy.Generator{Version: version}} }

// Preview returns the preview of a cluster for its description in JSON.
func (g generator) Preview(spec []byte) any { return g.Generator.Preview(spec) }
