package legacy

import (
	"encoding/json"
	"testing"
)

var samples = []struct{ document, from, want string }{
	{"/node", `{"reason":"a<b","term":18446744073709551615}` + "\n", `{"reason":"a<b","term":18446744073709551615,"why":"a<b"}` + "\n"},
	{"/keys", `{"rows":[{"in_progress":true},{}],"in_progress":1}`, `{"rows":[{"in_progress":true,"under_way":true},{}],"in_progress":1}`},
	{"/keys", `{"rows":null}`, `{"rows":null}`},
	{"status", `{"limits":[{"in_use":3}]}`, `{"limits":[{"in_use":3,"use":3}],"gates":[{"in_use":3,"use":3}]}`},
	{"version", `{"reason":""}`, `{"reason":""}`},
	{
		"/cluster", `{"members":[{"health":"unreachable","health_for_ms":9},{"health":"behind"}]}`,
		`{"members":[{"health":"unreachable","health_for_ms":9,"reachable":false,"healthy_ms":0},{"health":"behind","reachable":true,"healthy_ms":0}]}`,
	},
	{
		"members list", `{"members":[{"role":"voter","health":"healthy","health_for_ms":1500}]}`,
		`{"members":[{"role":"voter","health":"healthy","health_for_ms":1500,"voter":true,"leader":false,"reachable":true,"healthy":true,"healthy_for":1.500}]}`,
	},
}

func TestOldFieldsHaveTheValuesOfTheNewOnes(t *testing.T) {
	for _, s := range samples {
		if got := AddFields(s.document, []byte(s.from)); string(got) != s.want {
			t.Errorf("%s:\n got %s\nwant %s", s.document, got, s.want)
		}
	}
}

func FuzzAddFields(f *testing.F) {
	for _, s := range samples {
		f.Add(s.document, []byte(s.from))
	}
	f.Fuzz(func(t *testing.T, document string, data []byte) {
		if got := AddFields(document, data); json.Valid(data) && !json.Valid(got) {
			t.Errorf("%s became %s", data, got)
		}
	})
}
