//go:build e2e

package released_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// A leader of 0.2.0 doesn't know the namespaces of a forwarded user, and must then grant only the role.
func TestATeamHasNoRightsUnderALeaderOfTheLastRelease(t *testing.T) {
	t.Parallel()
	current := testenv.Program(t)
	dir := t.TempDir()
	credentials, token := filepath.Join(dir, "credentials"), filepath.Join(dir, "token")
	secret := must(t, current, "admin", "credential", "add", "bob", "--role", "viewer", "--manages", "billing/", "--file", credentials)
	check(t, os.WriteFile(token, []byte(secret), 0o600))

	all := newCluster(t, t.TempDir())
	for i, n := range all {
		n.Set("namespace", []map[string]string{{"prefix": "billing/"}})
		if i == 0 {
			n.Program = released.Program(t, released.V0_2)
		} else {
			n.Set("admin.credentials_file", credentials)
		}
		n.Start()
	}
	all.awaitReady()
	for _, key := range []string{"billing/a", "shop/a"} {
		must(t, current, all.args("acquire", key, "--lease", "250s")...)
	}

	for _, step := range []struct{ leader, key, want string }{
		{"n1", "billing/a", "permission denied for the role viewer"},
		{"n2", "shop/a", "is in no namespace"},
		{"n2", "billing/a", "released locks: 1"},
	} {
		testenv.Await(t, step.leader+" to lead", func() bool {
			out, _ := all[1:].operate(t, current, "status", "--json")
			if strings.Contains(out, `"leader":{"id":"`+step.leader+`"`) {
				return strings.Contains(out, `"ready":true`)
			}
			_, err := all[1:].operate(t, current, "members", "transfer-leader", step.leader, "--reason", "a test")
			t.Log("transfer:", err)
			return false
		})
		out, err := try(t, current, "locks", "release-all", "--now", "--prefix", step.key, "--up-to-token", "18446744073709551615",
			"--reason", "a test", "--admin", all[2].AdminURL, "--credential-file", token)
		if got := fmt.Sprint(out, err); !strings.Contains(got, step.want) {
			t.Errorf("%+v: got %s", step, got)
		}
	}
}
