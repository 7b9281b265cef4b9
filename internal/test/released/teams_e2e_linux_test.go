//go:build e2e

package released_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
)

// A leader of 0.2.0 doesn't know the namespaces of a forwarded user, and must then grant only the role.
func TestATeamHasNoRightsUnderALeaderOfTheLastRelease(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	credentials, token := filepath.Join(dir, "credentials"), filepath.Join(dir, "token")
	secret := must(t, current, "admin", "credential", "add", "bob", "--role", "viewer", "--manages", "billing/", "--file", credentials)
	check(t, os.WriteFile(token, []byte(secret), 0o600))

	all := newCluster(t, t.TempDir())
	for i, s := range all {
		program, settings := released.Program(t, released.Third), "namespace = [{prefix = 'billing/'}]\n"
		if i > 0 {
			program = current
			settings += fmt.Sprintf("admin.credentials_file = %q\n", credentials)
		}
		text, err := os.ReadFile(s.config)
		check(t, err)
		check(t, os.WriteFile(s.config, append([]byte(settings), text...), 0o600))
		s.start(t, program)
	}
	all.awaitReady(t)
	for _, key := range []string{"billing/a", "shop/a"} {
		must(t, current, all.args("acquire", key, "--lease", "250s")...)
	}

	for _, step := range []struct{ leader, key, want string }{
		{"n0", "billing/a", "permission denied for the role viewer"},
		{"n1", "shop/a", "is in no namespace"},
		{"n1", "billing/a", "released locks: 1"},
	} {
		await(t, step.leader+" to lead", func() bool {
			out, _ := try(t, current, "status", "--json", "--config", all[1].config)
			if strings.Contains(out, `"leader":{"id":"`+step.leader+`"`) {
				return strings.Contains(out, `"ready":true`)
			}
			_, err := try(t, current, "members", "transfer-leader", step.leader, "--reason", "a test", "--config", all[1].config)
			t.Log("transfer:", err)
			return false
		})
		out, err := try(t, current, "locks", "release-all", "--prefix", step.key, "--up-to-token", "18446744073709551615",
			"--reason", "a test", "--admin", "http://"+all[2].admin, "--credential-file", token)
		if got := fmt.Sprint(out, err); !strings.Contains(got, step.want) {
			t.Errorf("%+v: got %s", step, got)
		}
	}
}
