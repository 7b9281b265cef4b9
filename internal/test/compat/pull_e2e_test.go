//go:build e2e && unix

package compat

import (
	"bytes"
	"log/slog"
	"path"
	"path/filepath"
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

// acceptingServer accepts every configuration.
type acceptingServer struct{}

func (acceptingServer) Reload(config.Config, *outbound.Network) error { return nil }
func (acceptingServer) SetReloadFailed(bool)                          {}
func (acceptingServer) PublishFacts()                                 {}

// startInstalledNode returns the Manager of the node on the recorded machine.
func startInstalledNode(t *testing.T) *nodeconfig.Manager {
	data := t.TempDir()
	node := nodeconfig.NewManager(config.Sources{
		File: must(filepath.Abs("machine/etc/ticketing/ticketing.toml")), Flags: map[string]string{"cluster-data-dir": data},
	}, nil)
	check(t, node.Start(func(l *nodeconfig.Loaded) (nodeconfig.Server, *slog.Logger, error) {
		if l.Config.Cluster.DataDir != data {
			t.Fatalf("the node would write to %s", l.Config.Cluster.DataDir)
		}
		return acceptingServer{}, slog.New(slog.DiscardHandler), nil
	}))
	return node
}

func TestBundlesOfAllReleasesCanBeAppliedAndPulled(t *testing.T) {
	eachRelease(t, func(t *testing.T) {
		if !must(deploy.Renew(must(deploy.Load("changing")), deploy.Options{})).StartsWithApply() {
			change(t, "changing", render) // nodes without a revision need one more installation
			install(t)
		}
		node := startInstalledNode(t)
		operator := certs.Authorities([]byte(read(t, "changing/admins/alice/operator.pem")))
		apply := func(b *deploy.Bundle) apitypes.BundlePlan {
			t.Helper()
			plan, err := node.Apply(t.Context(), apitypes.BundleRequest{Files: must(b.Contents()).Files["a"]}, operator)
			check(t, err)
			return plan
		}
		apply(must(deploy.Load("changing")))
		apply(change(t, "changing", render).Bundle)

		pulled := must(deploy.Pull(nil, must(node.Description()), deploy.PullOptions{}))
		if plan := apply(pulled); len(plan.Files) > 0 || plan.NeedKey != nil {
			t.Errorf("the pulled bundle changes the node: %+v", plan)
		}
		plan := apply(must(deploy.RemoveClient(pulled, "batch", deploy.Options{})).Bundle)
		if len(plan.Added) > 0 || !slices.Equal(plan.Revoked, []apitypes.BundleCredential{{Kind: apitypes.ClientCredential, Name: "batch"}}) {
			t.Errorf("got the plan %+v", plan)
		}
	})
}

// An apply can't install units or variables, so a change would make it exit with 8 after an upgrade.
func TestRegeneratingTheLastVersionsBundlesKeepsTheirUnitsAndVariables(t *testing.T) {
	withFiles(t, released.Latest, func(t *testing.T) {
		for _, dir := range []string{"company", "changing", "networked", "provided", "traced"} {
			written := must(deploy.Load(dir))
			rendered := change(t, dir, render).Bundle
			for _, f := range written.Files {
				needsInstaller := slices.Contains([]string{".service", ".timer", ".env"}, path.Ext(f.Path))
				if needsInstaller && !bytes.Equal(rendered.File(f.Path), f.Data) {
					t.Errorf("%s/%s has changed", dir, f.Path)
				}
			}
		}
	})
}

func TestDescriptionsOfReleasesRecreateTheirBundles(t *testing.T) {
	eachOf(t, since(released.V0_8), func(t *testing.T) {
		for _, dir := range []string{"company", "changing", "shrunk", "traced"} {
			written := must(deploy.Load(dir))
			pulled := must(deploy.Pull(nil, written.File("nodes/a/description.json.gz"), deploy.PullOptions{}))
			if got, want := must(pulled.Revision()), must(written.Revision()); got.ID != want.ID {
				t.Errorf("%s: got the revision %v, want %v", dir, got, want)
			}
			for _, name := range []string{"nodes/a/tokens", "nodes/a/tls/node.pem", "proxy-password", "otlp-headers"} {
				if !bytes.Equal(pulled.File(name), written.File(name)) {
					t.Errorf("%s/%s differs", dir, name)
				}
			}
		}
	})
}
