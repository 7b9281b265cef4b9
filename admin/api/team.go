package api

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// forTeams returns the route with its role waived for users who manage namespaces. Its handler must then check each key
// with a permit. For an action, perform does that.
func (r route) forTeams() route {
	r.teams = true
	return r
}

// guard rejects the users who may not use a route for any key.
func (r route) guard(next http.Handler) http.Handler {
	byRole := access.Require(r.role, next)
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if r.teams && isManager(access.Of(req.Context())) {
			next.ServeHTTP(w, req)
			return
		}
		byRole.ServeHTTP(w, req)
	})
}

func isManager(u access.User) bool { return u.Role >= access.Viewer && !u.Manages.IsZero() }

// permit says on which keys a user may do something that needs a role. It uses the namespaces that are in force on
// this node, so a prefix in manages that names none of them permits nothing.
type permit struct {
	user       access.User
	needs      access.Role
	namespaces []string    // all prefixes; only if limited
	managed    scope.Scope // only if limited
}

func (a *permits) permitOf(r *http.Request, needs access.Role) permit {
	p := permit{user: access.Of(r.Context()), needs: needs}
	if p.limited() {
		p.namespaces = a.prefixes()
		p.managed = scope.Of(p.namespaces, p.user.Manages.Prefixes())
	}
	return p
}

// prefixes returns those of all namespaces.
func (a *permits) prefixes() []string {
	list := []string{}
	for _, n := range a.allNamespaces() {
		list = append(list, n.Prefix)
	}
	return list
}

// limited reports whether the user lacks the role, and so has only the managed namespaces.
func (p permit) limited() bool { return p.user.Role < p.needs }

// allows reports whether the user may do it to a key. The lock for restarts belongs to the cluster, whatever its namespace.
func (p permit) allows(key string) bool {
	return !p.limited() || key != restartKey && p.managed.Contains(key)
}

// checkKey is allows with an error that says why not.
func (p permit) checkKey(key string) error {
	switch {
	case key == "" && p.limited():
		return p.denial("this is not about a key")
	case p.allows(key):
		return nil
	case key == restartKey:
		return p.denial("the key " + quoted(key) + " belongs to the cluster")
	}
	return p.denial("the key " + quoted(key) + p.placeOf(key))
}

// checkPrefix returns an error unless some keys with a prefix are allowed.
func (p permit) checkPrefix(prefix string) error {
	if !p.limited() || p.managed.Contains(prefix) {
		return nil
	}
	for _, namespace := range p.namespaces {
		if p.user.Manages.Has(namespace) && strings.HasPrefix(namespace, prefix) {
			return nil
		}
	}
	if prefix == "" {
		return p.denial("you manage no existing namespace")
	}
	return p.denial("the prefix " + quoted(prefix) + p.placeOf(prefix))
}

func (p permit) placeOf(key string) string {
	namespace, found := scope.NamespaceOf(p.namespaces, key)
	if !found {
		return " is in no namespace"
	}
	return fmt.Sprintf(" is in the namespace %q, which you don't manage", namespace)
}

func (p permit) denial(why string) error {
	hint := fmt.Sprintf("This needs the role %s. You have the role %s, and manage %s.", p.needs, p.user.Role, p.user.Manages)
	if unknown := p.user.Manages.Unknown(p.namespaces); !unknown.IsZero() {
		hint += fmt.Sprintf(" The server has no namespace %s: ask an administrator to correct manages.", unknown)
	}
	return &answer.Problem{Status: http.StatusForbidden, Code: answer.Forbidden, Message: "permission denied: " + why, Hint: hint}
}

// checkAction returns an error unless the user may carry out an action. One for many keys must also skip those that
// the permit doesn't allow.
func (p permit) checkAction(body *action) error {
	if body.manyKeys {
		return p.checkPrefix(body.Prefix)
	}
	return p.checkKey(body.Key)
}

// mine returns the keys of the namespaces that a user manages.
func (a *permits) mine(u access.User) scope.Scope {
	return scope.Of(a.prefixes(), u.Manages.Prefixes())
}

// listedKeys returns the keys that a list may have: all, or with mine=1 those that the user manages.
func (a *permits) listedKeys(r *http.Request) (scope.Scope, error) {
	mine, err := boolParameter(r.URL.Query(), "mine")
	if !mine {
		return scope.Scope{}, err
	}
	return a.mine(access.Of(r.Context())), nil
}

// teamOf returns nil for a user who manages nothing. In an outage, it returns only the namespaces.
func (a *statusRoutes) teamOf(u access.User, outage bool) (*apitypes.Team, error) {
	if !isManager(u) {
		return nil, nil
	}
	t := &apitypes.Team{Manages: []string{}, Others: []string{}}
	all := a.permits.prefixes()
	for _, prefix := range all {
		if u.Manages.Has(prefix) {
			t.Manages = append(t.Manages, prefix)
		} else {
			t.Others = append(t.Others, prefix)
		}
	}
	if outage {
		return t, nil
	}

	mine := scope.Of(all, t.Manages)
	records := slices.DeleteFunc(slices.Clone(a.Board.Look()), func(j *jobs.Status) bool { return !mine.Contains(j.Key) })
	if len(records) > 0 {
		t.Jobs, t.Alerts = jobs.Survey(records)
	}
	var err error
	t.Contended, t.Standbys, err = a.reader.contendedKeys(mine)
	return t, err
}
