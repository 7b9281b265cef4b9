package api

import (
	"cmp"
	"net/http"
	"slices"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
)

func (a *permits) allNamespaces() []apitypes.Namespace {
	return append([]apitypes.Namespace{}, a.Namespaces()...) // never null in JSON
}

func (a *lockRoutes) namespaces(w http.ResponseWriter, _ *http.Request) error {
	answer.JSON(w, apitypes.NamespaceList{Namespaces: a.permits.allNamespaces(), TotalsSince: a.totalsSince()})
	return nil
}

// fullestNamespaces returns those that are closest to a quota. A full one doesn't degrade health.
func (a *lockRoutes) fullestNamespaces() []apitypes.Namespace {
	list := a.permits.allNamespaces()
	slices.SortStableFunc(list, func(x, y apitypes.Namespace) int {
		return cmp.Compare(max(y.Locks.Ratio(), y.Waiters.Ratio()), max(x.Locks.Ratio(), x.Waiters.Ratio()))
	})
	return list[:min(len(list), hottestRows)]
}
