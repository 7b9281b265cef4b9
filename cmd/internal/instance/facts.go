package instance

import (
	"github.com/ticketing-io/ticketing/core/config/facts"
)

// PublishFacts tells the health report of all nodes about the configuration in effect, low disk space and an appliance's faults.
func (i *Instance) PublishFacts() {
	i.publishing.Lock()
	defer i.publishing.Unlock()
	own := &facts.Facts{Certificates: i.config.Load().CertificateTerms()}
	if i.Files != nil {
		i.Files.Describe(own)
	}
	own.CatchingUp = i.catchUp != nil && i.catchUp.CatchingUp()
	if space := i.space.Load(); space.IsLow {
		own.LowSpaceDir, own.LowSpaceMiB = space.Dir, space.Free>>20
	}
	if faults := i.applianceFaults.Load(); faults != nil {
		own.FailedBuild, own.ClockUnsynchronized = faults.failedBuild, faults.clockUnsynchronized
	}
	i.node.SetFacts(own)
}
