package api

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// nobody is the role of a route that no token may use, because it needs a certificate.
const nobody = access.Admin + 1

// right says who may use a route.
type right struct {
	role  access.Role // the lowest that may use it everywhere
	teams bool        // a lower role may use it in its namespaces
	// prepare gives a new key the state in which the request succeeds, and returns the request's body or query.
	// It is nil if the route changes or reveals nothing of a key that a viewer can't see.
	prepare func(w *world, key string) string
	// query is for a POST, or a route without prepare. body is for the latter, and broken by default.
	query, body string
}

// rights has every route of the admin server. A path without a slash at its start is below /api/v1.
var rights = map[string]right{
	"GET /manual":         {role: access.None},
	"GET /manual/":        {role: access.None},
	"GET /livez":          {role: access.None},
	"GET /readyz":         {role: access.None},
	"GET /signin":         {role: access.None},
	"GET /metrics":        {role: access.Metrics},
	"GET /debug/pprof/":   {role: access.Admin},
	"GET /debug/support/": {role: access.Admin},

	"GET session":       {role: access.Metrics},
	"POST session":      {role: access.None},
	"DELETE session":    {role: access.None},
	"POST session/link": {role: access.Admin},
	"POST session/code": {role: access.Admin},

	"GET session/provider":         {role: access.None},
	"POST session/provider/start":  {role: access.None},
	"GET /signin/callback":         {role: access.None},
	"POST session/provider/finish": {role: access.None},
	"GET session/shared":           {role: nobody},
	"DELETE session/shared":        {role: nobody},

	"GET contention/requests": {role: access.Viewer},

	"GET node":            {role: access.Viewer},
	"GET overview":        {role: access.Viewer},
	"GET history":         {role: access.Viewer},
	"GET keys":            {role: access.Viewer},
	"GET key":             {role: access.Viewer},
	"GET search":          {role: access.Viewer},
	"GET jobs":            {role: access.Viewer},
	"GET job":             {role: access.Viewer},
	"GET run":             {role: access.Viewer},
	"GET timeline":        {role: access.Viewer},
	"GET activity":        {role: access.Viewer},
	"GET client":          {role: access.Viewer},
	"GET clients":         {role: access.Viewer},
	"GET recent":          {role: access.Viewer},
	"GET problem":         {role: access.Viewer},
	"GET problems":        {role: access.Viewer},
	"GET connections":     {role: access.Viewer},
	"GET admission":       {role: access.Viewer},
	"GET namespaces":      {role: access.Viewer},
	"GET usage":           {role: access.Viewer},
	"GET contention":      {role: access.Viewer},
	"GET holds":           {role: access.Viewer},
	"GET contention/key":  {role: access.Viewer},
	"GET release-preview": {role: access.Viewer},
	"GET appliances":      {role: access.Viewer},
	"GET cluster":         {role: access.Viewer},
	"GET nodes":           {role: access.Viewer},
	"GET traces":          {role: access.Viewer},
	"GET traces/{id}":     {role: access.Viewer},
	"GET events":          {role: access.Viewer, query: "?renewals=x"}, // invalid, so that the stream ends at once
	"GET feed":            {role: access.Viewer},
	"GET openapi.yaml":    {role: access.Viewer},
	"GET audit":           {role: access.Operator},
	"GET config":          {role: access.Operator},
	"GET bundle":          {role: access.Operator},
	"GET memory":          {role: access.Admin},
	"GET notified":        {role: access.Admin},
	"GET settings":        {role: access.Admin},
	"GET backups":         {role: access.Admin},
	"GET trial-token":     {role: access.Admin},

	"GET run/output":             {role: access.Operator, teams: true, prepare: withOutput},
	"POST actions/force-release": {role: access.Admin, teams: true, prepare: withHolder, query: "?now=1"},
	"POST actions/release-all":   {role: access.Admin, teams: true, prepare: withLocksBelow, query: "?now=1"},
	"POST actions/end-cooldown":  {role: access.Admin, teams: true, prepare: withCooldown},
	"POST actions/stop":          {role: access.Admin, teams: true, prepare: withHolder},
	"POST actions/pause-job":     {role: access.Admin, teams: true, prepare: withJobToPause},
	"POST actions/resume-job":    {role: access.Admin, teams: true, prepare: withPause},
	"POST actions/reset-job":     {role: access.Admin, teams: true, prepare: withJob},
	"POST actions/forget-job":    {role: access.Admin, teams: true, prepare: withJob},
	"POST actions/drop-waiter":   {role: access.Admin, prepare: withWaiter},

	"POST actions/close-connection":    {role: access.Admin},
	"POST actions/waive-grace-period":  {role: access.Admin},
	"POST actions/drain":               {role: access.Admin},
	"POST actions/take-restart-turn":   {role: access.Admin},
	"POST actions/transfer":            {role: access.Admin},
	"POST actions/add-member":          {role: access.Admin},
	"POST actions/promote-member":      {role: access.Admin},
	"POST actions/remove-member":       {role: access.Admin},
	"POST actions/finalize-upgrade":    {role: access.Admin},
	"POST actions/snapshot":            {role: access.Admin},
	"POST snapshot/stored":             {role: access.Admin},
	"POST actions/restore-snapshot":    {role: access.Admin},
	"POST actions/install-update":      {role: access.Admin},
	"POST actions/configure-appliance": {role: access.Admin},
	"POST actions/restart-appliance":   {role: access.Admin},
	"POST actions/download-backup":     {role: access.Admin},
	"POST actions/download-support":    {role: access.Admin},
	"POST actions/apply-bundle":        {role: nobody, body: `{"reason":"a test"}`},
	"POST actions/pull-bundle":         {role: nobody, body: `{"reason":"a test"}`},
	"POST bundle/pulled":               {role: nobody, body: "{}"},
	"POST actions/restart-node":        {role: nobody, body: `{"reason":"a test"}`},
	"POST actions/test-receiver":       {role: access.Admin, body: `{"reason":"a test"}`},
	"POST deploy/check":                {role: access.Admin},
	"POST deploy/bundle":               {role: access.Admin},

	"GET settings/changes":              {role: access.Admin},
	"POST settings/downloaded":          {role: access.Admin, body: "{}"},
	"POST settings/preview":             {role: access.Admin},
	"POST actions/change-settings":      {role: access.Admin, body: `{"reason":"a test"}`},
	"POST actions/finish-settings":      {role: access.Admin, body: `{"reason":"a test"}`},
	"POST actions/download-description": {role: access.Admin, body: `{"reason":"a test"}`},
	"POST actions/receive-settings":     {role: nobody, body: "{}"},
	"POST settings/description":         {role: nobody, body: "{}"},

	"POST actions/stop-expecting-backups": {role: access.Admin},
}

func keyBody(key, more string) string {
	return fmt.Sprintf(`{"key":%q,"reason":"a test"%s}`, key, more)
}

func withOutput(w *world, key string) string {
	return "?key=" + key + "&token=" + w.failWith(key, "a secret")
}

func withHolder(w *world, key string) string {
	c, _ := w.session()
	w.acquireWithOptions(c, key, wire.Options{Stoppable: true})
	return w.stopBody(key, "")
}

func withLocksBelow(w *world, key string) string {
	withHolder(w, key)
	return fmt.Sprintf(`{"prefix":%q,"up_to_token":"%d","reason":"a test"}`, key, w.service.Key(key).Token)
}

func withCooldown(w *world, key string) string {
	c, token := w.startRun(key)
	w.service.ReleaseWith(c, 1, key, token, &wire.Fields{Cooldown: time.Hour})
	return keyBody(key, "")
}

func withJob(w *world, key string) string {
	w.runJob(key, lock.Succeeded)
	return keyBody(key, "")
}

func withJobToPause(w *world, key string) string {
	withJob(w, key)
	return keyBody(key, `,"for_ms":60000`)
}

func withPause(w *world, key string) string {
	body := withJob(w, key)
	w.service.Pause(key, time.Hour, "bob", "a test", func(error) {})
	return body
}

func withWaiter(w *world, key string) string {
	c, _ := w.session()
	w.acquire(c, key, 0)
	w.acquire(c, key, time.Minute)
	queue, _ := w.service.Queue(key, 0, 1)
	return keyBody(key, `,"waiter":"`+w.api.locks.idOf(queue[0].ID)+`"`)
}

// stateOf describes all that an action can change of a key.
func (w *world) stateOf(key string) string {
	k := w.service.Key(key)
	return fmt.Sprintf("%v %v %v %v %+v", k.Held, k.Cooldown > 0, k.Waiters, k.Stop, w.service.Job(key))
}

// requestOf returns the name of a route in rights with its whole path.
func requestOf(name string) string {
	method, path, _ := strings.Cut(name, " ")
	if !strings.HasPrefix(path, "/") {
		path = prefix + "/" + path
	}
	return method + " " + path
}

// allRoutes returns the routes of the API, and those that the packages admin and access register by a literal pattern.
func allRoutes(t *testing.T) (list []string) {
	for _, r := range (&API{}).routes() {
		list = append(list, r.method+" "+prefix+r.path)
	}
	outer, _ := filepath.Glob("../*.go")
	inner, _ := filepath.Glob("../access/*.go")
	registration := regexp.MustCompile(`\.Handle(?:Func)?\("([A-Z]+ /[^"]*)"`)
	for _, file := range append(outer, inner...) {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range registration.FindAllSubmatch(source, -1) {
			list = append(list, string(match[1]))
		}
	}
	return list
}

func TestEveryRouteWithEveryRoleInsideAndOutsideItsNamespaces(t *testing.T) {
	untested := allRoutes(t)
	for name := range rights {
		untested = slices.DeleteFunc(untested, func(route string) bool { return route == requestOf(name) })
	}
	if len(untested) > 0 {
		t.Fatalf("add these routes to the table rights: %q", untested)
	}

	// The namespace of each start of a key. "other/" has none, although "oth" is in manages.
	places := map[string]string{"billing/": "billing/", "billing/eu/": "billing/eu/", "shop/": "shop/", "other/": "none"}
	people, credentials := everybody(t, [][]string{nil, {"billing/"}, {"billing/eu/", "oth", ""}})
	w := newWorld(t)
	w.setNamespaces("billing/", "billing/eu/", "shop/")
	keys := 0
	for _, f := range w.fronts(t, credentials) {
		for _, name := range slices.Sorted(maps.Keys(rights)) {
			right := rights[name]
			for _, who := range people {
				if right.prepare == nil {
					f.tryRoute(who, name, right)
					continue
				}
				for place, namespace := range places {
					keys++
					allowed := who.role >= right.role || right.teams && who.has(namespace)
					f.tryKey(w, who, name, fmt.Sprintf("%s%d.", place, keys), allowed)
				}
			}
		}
	}
	if len(w.node.calls) > 0 {
		t.Errorf("actions without a reason were carried out: %v", w.node.calls)
	}
}

// isRefusal reports whether an answer refuses a user for the lack of a right, with the status that fits.
func isRefusal(who person, status int, text string) bool {
	if who.role == access.None {
		return status == http.StatusUnauthorized && strings.Contains(text, "not signed in")
	}
	return status == http.StatusForbidden
}

// tryRoute sends a request that is too incomplete to change anything.
func (f *front) tryRoute(who person, name string, right right) {
	body := right.body
	if body == "" && strings.HasPrefix(name, http.MethodPost) {
		body = "{"
	}
	status, text := f.ask(who, requestOf(name)+right.query, body)
	noRoute := strings.Contains(text, "endpoint not found")
	if noRoute || isRefusal(who, status, text) != (who.role < right.role) {
		f.t.Errorf("%s at %s as %v: got %d %.200s", name, f.id, who, status, text)
	}
}

// tryKey sends a request that succeeds if it is allowed. Otherwise it must leave the key as it is.
func (f *front) tryKey(w *world, who person, name, key string, allowed bool) {
	request, body := requestOf(name), rights[name].prepare(w, key)
	if strings.HasPrefix(name, http.MethodGet) {
		request, body = request+body, ""
	} else {
		request += rights[name].query
	}
	before := w.stateOf(key)
	status, text := f.ask(who, request, body)
	changed := w.stateOf(key) != before
	switch {
	case allowed && status != http.StatusOK, !allowed && !isRefusal(who, status, text):
		f.t.Errorf("%s of %s at %s as %v: got %d %s", name, key, f.id, who, status, text)
	case !allowed && changed:
		f.t.Errorf("%s of %s at %s as %v was refused, but has changed the key", name, key, f.id, who)
	}
}
