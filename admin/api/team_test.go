package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// asTeam sends a request of a viewer who manages some namespaces. With a body, it is a POST.
func (w *world) asTeam(prefixes []string, path, body string) *httptest.ResponseRecorder {
	method := http.MethodPost
	if body == "" {
		method = http.MethodGet
	}
	user := access.User{Name: "bob", Role: access.Viewer, Manages: managing(w.t, prefixes...)}
	r := httptest.NewRequestWithContext(access.WithUser(w.t.Context(), user), method, prefix+path, strings.NewReader(body))
	answer := httptest.NewRecorder()
	w.mux.ServeHTTP(answer, r)
	return answer
}

var billing = []string{"billing/"}

func TestABulkReleaseEndsOnlyTheLocksOfManagedNamespaces(t *testing.T) {
	all := []string{"billing/a", "billing/eu/a", "billing/eu/vip/a", "billings", "shop/a", restartKey}
	for _, c := range []struct {
		manages      []string
		field, value string
		released     []string
		excluded     int
		status       int
	}{
		{billing, "prefix", "billing/", []string{"billing/a"}, 2, 200},
		{billing, "prefix", "b", []string{"billing/a"}, 3, 200},
		{billing, "client", "web", []string{"billing/a"}, 5, 200},
		{billing, "prefix", "billing/eu/", nil, 2, 403},
		{billing, "prefix", "shop/", nil, 1, 403},
		{[]string{"billing/eu/"}, "prefix", "billing/", []string{"billing/eu/a"}, 2, 200},
		{[]string{"billing/", "billing/eu/vip/"}, "prefix", "billing/eu/", []string{"billing/eu/vip/a"}, 1, 200},
		{[]string{""}, "client", "web", []string{"billings"}, 5, 200},
		{[]string{"billing"}, "client", "web", nil, 6, 403},
	} {
		w := newWorld(t)
		w.setNamespaces("", "billing/", "billing/eu/", "billing/eu/vip/", "shop/")
		people, credentials := everybody(t, [][]string{c.manages})
		viewer := people[slices.IndexFunc(people, func(p person) bool { return p.role == access.Viewer })]
		session, _ := w.session()
		for _, f := range w.fronts(t, credentials) {
			for _, key := range all {
				w.acquire(session, key, 0)
			}
			var preview apitypes.ReleasePreview
			_, text := f.ask(viewer, "GET "+prefix+"/release-preview?"+c.field+"="+c.value, "")
			json.Unmarshal([]byte(text), &preview)
			if preview.Total != len(c.released) || preview.Excluded != c.excluded {
				t.Errorf("%+v at %s: the preview is %s", c, f.id, text)
			}

			body := fmt.Sprintf(`{%q:%q,"up_to_token":"9999","reason":"a test"}`, c.field, c.value)
			status, text := f.ask(viewer, "POST "+prefix+"/actions/release-all?now=1", body)
			released := slices.DeleteFunc(slices.Clone(all), func(key string) bool { return w.service.Key(key).Held })
			namesExcluded := status != http.StatusOK || strings.Contains(text, fmt.Sprintf(`"excluded":%d`, c.excluded))
			if status != c.status || !slices.Equal(released, c.released) || !namesExcluded {
				t.Errorf("%+v at %s: released %q with %d %s", c, f.id, released, status, text)
			}
		}
	}
}

func TestARefusalSaysWhyAndIsAudited(t *testing.T) {
	w := newWorld(t)
	w.setNamespaces("billing/", "billing/eu/", "ticketing-")
	for key, why := range map[string]string{
		"billing/eu/a": `is in the namespace \"billing/eu/\", which you don't manage`,
		"shop/a":       `is in no namespace`,
		restartKey:     `belongs to the cluster`,
	} {
		got := w.asTeam([]string{"billing/", "shop/", "ticketing-"}, "/actions/force-release", withHolder(w, key))
		text := got.Body.String()
		if got.Code != http.StatusForbidden || !strings.Contains(text, why) || !strings.Contains(text, `has no namespace \"shop/\"`) {
			t.Errorf("%s: got %d %s", key, got.Code, text)
		}
		line := w.api.Audit.Last(1)[0]
		if line.User != "bob" || line.Outcome != "rejected" || line.Target["key"] != key || !strings.Contains(line.Error, "permission denied") {
			t.Errorf("%s: the audit log has %+v", key, line)
		}
	}
}

func TestRightsFollowTheNamespacesInForce(t *testing.T) {
	w := newWorld(t)
	body := withJobToPause(w, "billing/eu/a")
	for _, c := range []struct {
		namespaces []string
		want       int
	}{
		{nil, 403}, {[]string{""}, 403}, {billing, 403}, {[]string{"billing/", "billing/eu/"}, 200},
		{[]string{"billing/eu/", "billing/eu/a"}, 403},
	} {
		w.setNamespaces(c.namespaces...)
		if got := w.asTeam([]string{"billing/eu/"}, "/actions/pause-job", body); got.Code != c.want {
			t.Errorf("with %q: got %d %s", c.namespaces, got.Code, got.Body)
		}
	}
}

// The key that is checked is the key that is used, however the request spells it.
func TestAnotherSpellingOrTokenReachesNoOtherNamespace(t *testing.T) {
	w := newWorld(t)
	w.setNamespaces("billing/", "billing/eu/")
	withHolder(w, "billing/a")
	withHolder(w, "billing/eu/a")
	token := decimal(w.service.Key("billing/eu/a").Token)
	body := func(fields string) string { return `{` + fields + `,"token":"` + token + `","reason":"a test"}` }
	utf16 := "\xff\xfe" + strings.Join(strings.Split(body(`"key":"billing/eu/a"`), ""), "\x00") + "\x00"
	for text, want := range map[string]int{
		body(`"key":"billing\/\u0065u/a"`):             403,
		body(`"key":"billing/a","key":"billing/eu/a"`): 403,
		utf16: 403,
		body(`"key":"billing/a","KEY":"billing/eu/a"`): 400,
		body(`"key":"billing/a"`):                      409,
		body(`"key":"billing/x/../eu/a"`):              409,
		body("\"key\":\"billing/\xffeu/a\""):           409,
	} {
		for _, action := range []string{"force-release", "stop"} {
			if got := w.asTeam(billing, "/actions/"+action, text); got.Code != want {
				t.Errorf("%s %q: got %d %s", action, text, got.Code, got.Body)
			}
		}
	}
	if k := w.service.Key("billing/eu/a"); !k.Held || k.Stop != nil {
		t.Errorf("the other team's lock is now %+v", k)
	}

	token = w.failWith("billing/eu/b", "a secret")
	for query, want := range map[string]int{
		"key=billing%2F%65u/b": 403, "key=billing/eu/b&local=1": 403, "key=billing/a": 404, "key=billing/%ffeu/b": 400,
		"key=billing/a&key=billing/eu/b": 400,
	} {
		if got := w.asTeam(billing, "/run/output?"+query+"&token="+token, ""); got.Code != want {
			t.Errorf("%s: got %d %s", query, got.Code, got.Body)
		}
	}
}

func TestListsHaveAllKeysUnlessTheUserAsksForItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.setNamespaces("billing/", "billing/eu/")
		w.service.SetNamespaces([]service.Namespace{{Prefix: "billing/"}, {Prefix: "billing/eu/"}})
		for _, key := range []string{"billing/own", "billing/eu/foreign"} {
			w.runJob(key, lock.Failed)
			withWaiter(w, key)
		}
		time.Sleep(time.Second)
		synctest.Wait()
		for _, path := range []string{"/keys?", "/jobs?", "/activity?", "/contention?", "/holds?", "/search?q=billing&", "/search?recent=1&"} {
			all, mine := w.asTeam(billing, path, "").Body.String(), w.asTeam(billing, path+"mine=1", "").Body.String()
			if !strings.Contains(all, "foreign") || strings.Contains(mine, "foreign") || !strings.Contains(mine, "billing/own") {
				t.Errorf("%s is %s, and with mine=1 %s", path, all, mine)
			}
		}

		data := w.asTeam([]string{"billing/", "gone/"}, "/overview", "").Body.Bytes()
		var o apitypes.Overview
		json.Unmarshal(data, &o)
		team := o.Team
		hasNamespaces := slices.Equal(team.Manages, billing) && slices.Equal(team.Others, []string{"billing/eu/"})
		if !hasNamespaces || team.Alerts.Alerting != 1 || len(team.Contended) != 1 || len(o.Contended) != 2 {
			t.Errorf("got %+v", team)
		}
		var untyped map[string]any
		json.Unmarshal(data, &untyped)
		description := readDescription(t)
		for _, fault := range description.check("team", map[string]any{"$ref": "#/components/schemas/Team"}, untyped["team"]) {
			t.Error(fault)
		}
	})
}
