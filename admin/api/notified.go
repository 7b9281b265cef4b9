package api

import (
	"cmp"
	"net/http"
	"strconv"

	"github.com/ticketing-io/ticketing/admin/answer"
)

// notified answers another node that copies what the webhook has posted.
func (a *configRoutes) notified(w http.ResponseWriter, r *http.Request) error {
	query := r.URL.Query()
	after, err := strconv.ParseInt(cmp.Or(query.Get("after"), "0"), 10, 64)
	if err != nil {
		return badRequest("after must be the version of an earlier answer")
	}
	ledger := a.Notified(query.Get("receiver"), after, query.Has("tested"))
	answer.JSON(w, ledger)
	return nil
}
