package checks

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/cli"

	"github.com/ticketing-io/ticketing/deploy"
)

// compose.yaml has one service per node. Each mounts only the directory of its node and has the
// node's hosts as aliases.
func TestComposeFileIsValid(t *testing.T) {
	for _, nodes := range []int{1, 3, 5} {
		s := specOf(nodes, deploy.TargetCompose)
		_, dir := rendered(t, s)
		options, err := cli.NewProjectOptions([]string{filepath.Join(dir, "compose.yaml")}, cli.WithEnv([]string{"TICKETING_UID=1000", "TICKETING_GID=1000"}), cli.WithWorkingDirectory(dir))
		if err != nil {
			t.Fatal(err)
		}
		project, err := options.LoadProject(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if project.Name != "orders" || len(project.Services) != nodes {
			t.Errorf("got project %s with %d services", project.Name, len(project.Services))
		}
		for _, n := range s.Nodes {
			service := project.Services[n.ID]
			if service.User != "1000:1000" || !service.ReadOnly || !slices.Equal(service.CapDrop, []string{"ALL"}) || service.Image != s.Image {
				t.Errorf("%s: unexpected service %+v", n.ID, service)
			}
			if aliases := service.Networks["cluster"].Aliases; !slices.Equal(aliases, n.Hosts) {
				t.Errorf("%s: got aliases %v", n.ID, aliases)
			}
			if service.Restart != "always" {
				t.Errorf("%s: Podman may not apply the policy %q after a reboot", n.ID, service.Restart)
			}
			for _, v := range service.Volumes {
				if v.Bind == nil || v.Bind.SELinux != "z" {
					t.Errorf("%s: SELinux would deny access to %s", n.ID, v.Source)
				}
				if strings.Contains(v.Source, "/nodes/") && (filepath.Base(v.Source) != n.ID || !v.ReadOnly) {
					t.Errorf("%s: unexpected volume %+v", n.ID, v)
				}
			}
		}
	}
}

// Compose must fail if the owner of the keys is not set. Otherwise, it would start nodes that
// can't read them.
func TestComposeRequiresTheOwner(t *testing.T) {
	_, dir := rendered(t, specOf(3, deploy.TargetCompose))
	options, err := cli.NewProjectOptions([]string{filepath.Join(dir, "compose.yaml")}, cli.WithWorkingDirectory(dir))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := options.LoadProject(t.Context()); err == nil || !strings.Contains(err.Error(), "TICKETING_UID") {
		t.Errorf("without TICKETING_UID: got error %v", err)
	}
}
