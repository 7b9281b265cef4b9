package api

import (
	"cmp"
	"net/http"
	"slices"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
)

func (a *API) allNamespaces() []apitypes.Namespace {
	list := []apitypes.Namespace{}
	if a.Namespaces != nil {
		list = append(list, a.Namespaces()...)
	}
	return list
}

func (a *API) namespaces(w http.ResponseWriter, _ *http.Request) error {
	answer.JSON(w, apitypes.NamespaceList{Namespaces: a.allNamespaces(), TotalsSince: a.totalsSince()})
	return nil
}

// fullestNamespaces returns those that are closest to a quota. A full one doesn't degrade health.
func (a *API) fullestNamespaces() []apitypes.Namespace {
	list := a.allNamespaces()
	slices.SortStableFunc(list, func(x, y apitypes.Namespace) int {
		return cmp.Compare(max(y.Locks.Ratio(), y.Waiters.Ratio()), max(x.Locks.Ratio(), x.Waiters.Ratio()))
	})
	return list[:min(len(list), hottestRows)]
}
