package instance

import (
	"context"
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/deploy/catchup"
)

// maxOperatorDelay is how long a node that catches up delays a request with an operator's certificate. It may be part
// of the apply that the node needs.
const maxOperatorDelay = time.Second

// withCatchUp lets the node of a cluster take newer credentials from the other members.
func (i *Instance) withCatchUp(o node.Options) node.Options {
	if i.Files == nil || !i.Node.Clustered() {
		return o
	}
	i.catchUp = catchup.New(catchup.Config{Self: i.Node.Cluster.NodeID, Files: i.Files, Changed: i.PublishFacts, Logger: i.Logger})
	o.Credentials = i.catchUp
	return o
}

// startCatchUp returns the function that stops it, and waits for a change in progress.
func (i *Instance) startCatchUp() (stop func()) {
	if i.catchUp == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		i.catchUp.Run(ctx, i.node)
	}()
	return func() {
		cancel()
		<-stopped
	}
}

// delayUser delays a request to the admin server while the node catches up. Probes and scrapes continue.
func (i *Instance) delayUser(r *http.Request) {
	isMonitoring := r.URL.Path == "/livez" || r.URL.Path == "/readyz" || r.URL.Path == "/metrics"
	if i.catchUp != nil && !isMonitoring {
		i.catchUp.Wait(r.Context())
	}
}

func (i *Instance) delayOperator(ctx context.Context) {
	if i.catchUp == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, maxOperatorDelay)
	defer cancel()
	i.catchUp.Wait(ctx)
}

// disagreement is catchup.CatchUp.Disagreement for any server.
func (i *Instance) disagreement() (members []string, lasted time.Duration) {
	if i.catchUp == nil {
		return nil, 0
	}
	return i.catchUp.Disagreement()
}

// countDisagreeing returns the number of members with other credentials. A pod also counts itself while it refuses a
// Secret, because all pods may agree on credentials that the Secret has revoked.
func (i *Instance) countDisagreeing() int {
	members, _ := i.disagreement()
	if i.node.State().Facts.Refused != "" {
		return len(members) + 1
	}
	return len(members)
}
