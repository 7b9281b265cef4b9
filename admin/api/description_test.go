package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

// openAPI is the part of openapi.yaml that the tests use.
type openAPI struct {
	Paths      map[string]map[string]operation
	Components struct{ Schemas map[string]any }
}

type operation struct {
	Role       string `yaml:"x-role"`
	Teams      bool   `yaml:"x-teams"`
	Parameters []struct{ Name, In string }
	Body       struct {
		Content map[string]struct{ Schema map[string]any }
	} `yaml:"requestBody"`
	Responses map[string]struct {
		Content map[string]struct{ Schema map[string]any }
	}
}

func readDescription(t testing.TB) (d openAPI) {
	t.Helper()
	if err := yaml.Unmarshal(description, &d); err != nil {
		t.Fatal(err)
	}
	return d
}

// Package access handles the session requests.
func TestDescriptionMatchesRoutes(t *testing.T) {
	d := readDescription(t)
	described := map[string]bool{}
	for path, methods := range d.Paths {
		for method := range methods {
			described[strings.ToUpper(method)+" "+path] = true
		}
	}
	for _, r := range (&API{}).routes() {
		name := r.method + " " + r.path
		op := d.Paths[r.path][strings.ToLower(r.method)]
		if !described[name] || op.Role != r.role.String() {
			t.Errorf("%s needs the role %v, openapi.yaml says %q", name, r.role, op.Role)
		}
		if op.Teams != r.teams {
			t.Errorf("%s is for teams: %t, openapi.yaml says %t", name, r.teams, op.Teams)
		}
		var parameters []string
		for _, p := range op.Parameters {
			if p.In == "query" && p.Name != "local" {
				parameters = append(parameters, p.Name)
			}
		}
		if want := slices.Sorted(slices.Values(r.parameters)); !slices.Equal(slices.Sorted(slices.Values(parameters)), want) {
			t.Errorf("%s has the parameters %v, openapi.yaml says %v", name, want, parameters)
		}
		delete(described, name)
	}
	for _, session := range []string{
		"GET /session", "POST /session", "DELETE /session", "POST /session/link", "POST /session/code", "GET /session/provider",
		"POST /session/provider/start", "POST /session/provider/finish", "GET /session/shared", "DELETE /session/shared",
	} {
		delete(described, session)
	}
	if len(described) > 0 {
		t.Errorf("openapi.yaml has routes that the API doesn't have: %v", slices.Collect(maps.Keys(described)))
	}
}

func TestAnswersMatchTheDescription(t *testing.T) {
	w := newWorld(t)
	w.api.Appliance = &fakeAppliance{}
	w.api.Namespaces = func() []apitypes.Namespace {
		return []apitypes.Namespace{{}, {Clients: []string{"a"}, Observers: []string{"b"}, Wait: &apitypes.Times{}, Hold: &apitypes.Times{}, LastDenial: &apitypes.Denial{}}}
	}
	d := readDescription(t)
	c, _ := w.session()
	w.acquire(c, "k", 0)
	w.acquire(c, "k", time.Minute)
	w.service.Release(c, "k", 100)
	w.acquire(c, "k", time.Minute)
	w.runJob("report", lock.Failed)
	w.deadlock("a", "b")
	run := "?key=backup&token=" + w.failWith("backup", "disk full")
	w.act("close-connection", `{"connection":"`+w.api.locks.idOf(12)+`","reason":"a test"}`)
	w.node.state = node.State{
		Clustered: true, ID: "n1", Role: replica.Leader, Leader: replica.Member{ID: "n1", Client: "a:2", Admin: "a:3"}, Term: 4, Serving: true,
	}
	for path, methods := range d.Paths {
		op, ok := methods["get"]
		schema := op.Responses["200"].Content["application/json"].Schema
		if !ok || schema == nil || strings.HasPrefix(path, "/session") {
			continue
		}
		request := strings.ReplaceAll(path, "{id}", "00ff")
		request += map[string]string{"/key": "?key=k", "/contention/key": "?key=k", "/job": "?key=report", "/timeline": "?key=k", "/client": "?name=web", "/release-preview": "?client=web"}[path]
		if path == "/contention/requests" {
			request += "?pattern=k"
		}
		if path == "/problem" {
			var list problemList
			isStored := func(r problemRow) bool { return r.Count > 0 }
			for !slices.ContainsFunc(list.Rows, isStored) { // the failed runs are on their way to the history
				w.get("/problems", &list)
			}
			request += "?id=" + url.QueryEscape(list.Rows[slices.IndexFunc(list.Rows, isStored)].ID)
		}
		if strings.HasPrefix(path, "/run") {
			request += run
		}
		var got any
		w.get(request, &got)
		for _, fault := range d.check(path, schema, got) {
			t.Error(fault)
		}
	}
	var problem any
	if err := json.Unmarshal(w.as(access.Admin, http.MethodGet, "/nothing", "").Body.Bytes(), &problem); err != nil {
		t.Fatal(err)
	}
	for _, fault := range d.check("a problem", map[string]any{"$ref": "#/components/schemas/Problem"}, problem) {
		t.Error(fault)
	}
}

// check returns where a value doesn't match a schema. It supports only the keywords that
// openapi.yaml uses.
func (d *openAPI) check(at string, schema map[string]any, v any) (faults []string) {
	if ref, ok := schema["$ref"].(string); ok {
		named, ok := d.Components.Schemas[strings.TrimPrefix(ref, "#/components/schemas/")].(map[string]any)
		if !ok {
			return []string{at + ": unknown reference " + ref}
		}
		return d.check(at, named, v)
	}
	kinds := []any{schema["type"]}
	if list, ok := schema["type"].([]any); ok {
		kinds = list
	}
	if !slices.ContainsFunc(kinds, func(kind any) bool { return isA(kind, v) }) {
		return []string{fmt.Sprintf("%s is %v, not of type %v", at, v, schema["type"])}
	}
	if allowed, ok := schema["enum"].([]any); ok && !slices.Contains(allowed, v) {
		return []string{fmt.Sprintf("%s is %v, want one of %v", at, v, allowed)}
	}
	switch v := v.(type) {
	case []any:
		items, _ := schema["items"].(map[string]any)
		for i, one := range v {
			faults = append(faults, d.check(fmt.Sprintf("%s[%d]", at, i), items, one)...)
		}
	case map[string]any:
		faults = append(faults, d.checkObject(at, schema, v)...)
	}
	return faults
}

func (d *openAPI) checkObject(at string, schema, v map[string]any) (faults []string) {
	properties, _ := schema["properties"].(map[string]any)
	further, _ := schema["additionalProperties"].(map[string]any)
	for name, value := range v {
		property, ok := properties[name].(map[string]any)
		if !ok {
			property = further
		}
		if property == nil {
			faults = append(faults, at+"."+name+" is not described")
			continue
		}
		faults = append(faults, d.check(at+"."+name, property, value)...)
	}
	required, _ := schema["required"].([]any)
	for _, name := range required {
		if _, ok := v[fmt.Sprint(name)]; !ok {
			faults = append(faults, fmt.Sprintf("%s.%v is missing", at, name))
		}
	}
	return faults
}

func isA(kind, v any) bool {
	switch kind {
	case "string":
		_, ok := v.(string)
		return ok
	case "boolean":
		_, ok := v.(bool)
		return ok
	case "number", "integer":
		n, ok := v.(float64)
		return ok && (kind == "number" || n == float64(int64(n)))
	case "array":
		_, ok := v.([]any)
		return ok
	case "object":
		_, ok := v.(map[string]any)
		return ok
	case "null":
		return v == nil
	}
	return false
}

func TestActionsAcceptTheDescribedFields(t *testing.T) {
	w := newWorld(t)
	for path, methods := range readDescription(t).Paths {
		name, ok := strings.CutPrefix(path, "/actions/")
		fields, isJSON := methods["post"].Body.Content["application/json"].Schema["properties"].(map[string]any)
		if !ok || !isJSON {
			continue
		}
		body := map[string]any{}
		for field := range fields {
			body[field] = map[string]string{"reason": "a test", "token": "1", "up_to_token": "1", "cooldowns": "0", "pause_ms": "1", "for_ms": "1", "waiter": w.api.locks.idOf(1), "connection": w.api.locks.idOf(12), "raft": "h:1", "client": "h:2", "admin": "h:3"}[field]
			if body[field] == "" {
				body[field] = "n9"
			}
			others := map[string]any{
				"files": map[string][]byte{"tokens": {1}}, "dry_run": true, "confirm": apitypes.Waiver, "change": struct{}{}, "description": []byte{1},
				"shorten": "2030-01-02T03:04:05Z",
			}
			if other, ok := others[field]; ok {
				body[field] = other
			}
		}
		data, err := json.Marshal(body)
		if err != nil {
			t.Fatal(err)
		}
		if status, code := w.act(name, string(data)); code == "bad_request" {
			t.Errorf("%s with the described fields: got status %d", name, status)
		}
		body["further"] = "x"
		if data, err = json.Marshal(body); err != nil {
			t.Fatal(err)
		}
		if status, code := w.act(name, string(data)); status != http.StatusBadRequest || code != "bad_request" {
			t.Errorf("%s with an additional field: got %d %s", name, status, code)
		}
	}
}
