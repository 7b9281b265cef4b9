package lockscmd

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/lock"
)

func TestSharedKeysAsText(t *testing.T) {
	holders := []table.Form{
		{Token: "1", Client: "reader", Slots: lock.Unlimited, Note: "a\tb"},
		{Key: "pool", Held: true, Token: "2", Client: "worker", Holders: 2, Slots: 3},
	}
	var list strings.Builder
	view.PrintKeys(&list, "KEY", holders[1:])
	clitest.Golden(t, "shared-key", keyText(&apitypes.KeyDetails{Row: holders[1], Holders: holders})+"---\n"+list.String())
}
