//go:build e2e

package servecmd

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestNamespaceTotalsSurviveAFailOver(t *testing.T) {
	t.Parallel()
	c := clitest.NewCluster(t, 3, 0)
	for _, n := range c.Nodes {
		n.Set("namespace", []map[string]any{{"prefix": "web/", "max_locks": 3}})
	}
	c.Start()
	for i := range 3 {
		c.Acquire(fmt.Sprint("web/", i), clitest.LongLease)
	}
	if r := clitest.Run(t, c.Env(), "acquire", "web/more", "--lease=30s", "--wait", "0s"); r.Code == exitcode.OK {
		t.Fatal(r)
	}
	usage := func(n *testcluster.Node) (list apitypes.NamespaceList) {
		testenv.Await(t, "the usage", func() bool {
			return json.Unmarshal([]byte(c.Operate(n, "locks", "usage", "--json").Stdout), &list) == nil && len(list.Namespaces) == 1
		})
		return list
	}
	old := c.Serving()
	before := usage(old)
	rejected := fmt.Sprintf(`"LockQuota":%d`, before.Namespaces[0].Locks.Rejected)
	c.AwaitCopies("/memory?local=1", func(answer string) bool {
		return strings.Contains(answer, `"Count":3`) && strings.Contains(answer, rejected)
	})
	old.Kill()

	after := usage(c.Serving())
	web := after.Namespaces[0]
	continued := web.Locks == before.Namespaces[0].Locks && after.TotalsSince.Equal(before.TotalsSince)
	if web.Granted != 3 || web.Locks.Rejected == 0 || !continued {
		t.Errorf("got %+v, before the fail-over %+v", after, before)
	}
	if time.Since(after.TotalsSince) > time.Hour {
		t.Errorf("the totals count since %s", after.TotalsSince)
	}
}
