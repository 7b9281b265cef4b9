package admin

import (
	"net/http"
	"net/url"

	"github.com/ticketing-io/ticketing/internal/base/legacy"
)

// withOldParameter renames legacy.Parameter, before a follower decides whether to forward the request.
func withOldParameter(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p := legacy.Parameter
		if query, err := url.ParseQuery(r.URL.RawQuery); err == nil && query.Has(p.Old) {
			if !query.Has(p.New) {
				query[p.New] = query[p.Old]
			}
			query.Del(p.Old)
			r = r.Clone(r.Context())
			r.URL.RawQuery = query.Encode()
		}
		next.ServeHTTP(w, r)
	})
}
