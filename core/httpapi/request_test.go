package httpapi

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/jsonbody"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// mistakes are bodies of an acquire, with a part of their error.
var mistakes = map[string]string{
	``:                                   "one JSON object",
	`{"key": "k"} {}`:                    "one JSON object",
	"{\"key\": \"\xff\"}":                "encode it as UTF-8",
	`{}`:                                 `missing field "key"`,
	`{"Key": "k"}`:                       `unknown field "Key"`,
	`{"key": "k", "key": "l"}`:           "repeated field",
	`{"key": "k", "cooldown": "1s"}`:     "unknown field",
	`{"key": "k\r"}`:                     `must not contain '\r'`,
	`{"key": "\ud800\\ufffd"}`:           "surrogate",
	`{"key": "k", "once_per": null}`:     "null",
	`{"key": "k", "once_per": ""}`:       "invalid once_per",
	`{"key": "k", "lease": 30}`:          "with a unit",
	`{"key": "k", "lease": "0s"}`:        "invalid lease",
	`{"key": "k", "lease": "250001ms"}`:  "invalid lease",
	`{"key": "k", "wait": "-1ns"}`:       "invalid wait",
	`{"key": "k", "wait": "2h"}`:         "needs a claim and poll",
	`{"key": "k", "poll": "1s"}`:         "need a claim",
	`{"key": "k", "slots": 0}`:           "invalid slots",
	`{"key": "k", "holding": [1]}`:       "in quotes",
	`{"key": "k", "alert_after": 0}`:     "from 1 to 1000",
	`{"key": "k", "alert_after": 1001}`:  "from 1 to 1000",
	`{"key": "k", "warn_after": "366d"}`: "invalid warn_after",

	`{"key": "k", "slots": 1, "shared": true}`:                      "exclude each other",
	`{"key": "k", "shared": true, "warn_after": "1s"}`:              "exclusive lock",
	`{"key": "k", "slots": 2, "minimum": "1s"}`:                     "exclusive lock",
	`{"key": "k", "claim": "nightly-report-2026-03-01-live-1"}`:     "random UUID",
	`{"key": "k", "claim": "00000000-0000-4000-8000-000000000042"}`: "random UUID",
	`{"key": "k", "zone": "UTC"}`:                                   "need once_per",
	`{"key": "k", "once_per": "day"}`:                               "needs the zone",
	`{"key": "k", "once_per": "7h", "zone": "UTC"}`:                 "invalid period",
	`{"key": "k", "once_per": "day", "zone": "Local"}`:              "unknown zone",
	`{"key": "k", "once_per": "day", "schedule": "@daily"}`:         "exclude each other",
	`{"key": "k", "schedule": "@daily"}`:                            "needs the zone",
	`{"key": "k", "late_after": "1m"}`:                              "needs schedule",
	`{"key": "k", "again": true}`:                                   "need once_per or schedule",

	`{"key": "k", "once_per": "day", "zone": "UTC", "claim": "0123456789abcdef0123456789abcdef"}`: "needs scheduled_at",
}

func TestMistakesAreNamed(t *testing.T) {
	for body, want := range mistakes {
		if _, err := parsed(operations["acquire"], []byte(body), noon); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", body, err, want)
		}
	}
}

const daily = `{"key": "k", "claim": "5e0c1f6a-93d7-4b28-a1c4-7f2e8d6b3a90", "wait": "2d", "poll": "20s", "overdue": "26h", "job": true,
	"holding": ["18446744073709551615"], "once_per": "day", "zone": "Europe/Berlin", "scheduled_at": "2026-03-01T13:00:00+01:00"}`

func TestRepeatedPollStaysInItsPeriod(t *testing.T) {
	end := noon.Add(11 * time.Hour)
	for _, now := range []time.Time{noon, end.Add(-time.Second), end.Add(time.Second)} {
		want := wire.Options{
			Period: 24 * time.Hour, Start: uint64(noon.UnixMilli()), PeriodEnd: uint64(end.UnixMilli()), Zone: "Europe/Berlin +01:00/+02:00",
			Clock: uint64(now.UnixMilli()), Overdue: 26 * time.Hour, Job: true, Scheduled: true, Holding: wire.Tokens("").With(1<<64 - 1),
		}
		r, err := parsed(operations["acquire"], []byte(daily), now)
		if err != nil || r.Options != want || r.Wait != max(end.Sub(now), 0) || timeout(&r, &service.Answer{Ext: new(wire.Fields)}, r.Wait).Code != codePeriodOver {
			t.Errorf("at %v: got %+v, %v", now, r, err)
		}
	}
}

// inUTF16 encodes ASCII as Windows does.
func inUTF16(text string) string {
	return "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00"
}

func TestBodiesFromWindowsLockTheSameKey(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.post("acquire", "\ufeff"+`{"key": "k"}`).want(200, "key=k")
		n.post("acquire", inUTF16(`{"key": "k"}`+"\r\n"), "Content-Type", "application/json; charset=utf-16").want(409, "code=held")
		message := n.post("acquire", `{key: k}`).want(400, "code=invalid")["message"].(string)
		if !strings.Contains(message, "at byte 2: invalid character 'k'") {
			t.Errorf("got %q", message)
		}
	})
}

func parsed(o *operation, body []byte, arrived time.Time) (r request, err error) {
	err = o.parse(&r, body, arrived)
	return r, err
}

func FuzzGrantIsEncodedLikePackageJSONDoes(f *testing.F) {
	for c := range rune(130) {
		f.Add("key"+string(c), uint64(1)<<(c%64), int64(c), c%2 == 0, c%3 == 0)
	}
	f.Fuzz(func(t *testing.T, key string, token uint64, valid int64, isExclusive, isDurable bool) {
		plain := grant{Key: key, Token: token, Valid: valid, Exclusive: isExclusive, Durable: isDurable}
		job, stopped := plain, plain
		job.Tick, stopped.Stop = noon, true
		for _, g := range []grant{plain, job, stopped} {
			got, want := string(success(g).Body), string(encode(g))
			if got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	})
}

func FuzzRenewalIsEncodedLikePackageJSONDoes(f *testing.F) {
	f.Add(int64(15000), false)
	f.Add(int64(1), true)
	f.Fuzz(func(t *testing.T, valid int64, stop bool) {
		r := renewal{valid, stopInfo{Stop: stop}}
		got, want := string(success(r).Body), string(encode(r))
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

func FuzzParse(f *testing.F) {
	for body := range mistakes {
		f.Add(body)
	}
	f.Add(daily)
	f.Add(`{"key": "k", "wait": "1h"}`)
	f.Add(`{"key": "k", "token": "18446744073709551615", "lease": "1ms"}`)
	f.Add(`{"key": "k", "claim": "5e0c1f6a93d74b28a1c47f2e8d6b3a90"}`)
	f.Add(`{"key": "k", "claim": "5e0c1f6a93d74b28a1c47f2e8d6b3a90", "lease": "250s", "wait": "365d", "waited": "365d", "poll": "1m"}`)
	f.Add("\ufeff" + daily)
	f.Add(inUTF16(daily))
	f.Add(`{"key": "k", "token": "7", "outcome": "failed", "exit": 3}`)
	f.Add(`{"key": "k", "stoppable": true, "skip_paused": true, "warn_after": "1h", "alert_after": 3}`)
	f.Add(`{"key": "k", "token": "7", "output": "\u0000\ud800` + "\xff" + `"}`)
	f.Add(`{"name": "n", "locks": [{"key": "k", "token": "7"}]}`)
	f.Add("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")
	f.Fuzz(func(t *testing.T, text string) {
		if trace := traceOf(text); trace != (wire.Trace{}) && [16]byte(trace[:]) == [16]byte{} {
			t.Errorf("accepted the trace %x", trace)
		}
		for name, o := range operations {
			r, err := parsed(o, jsonbody.Decode([]byte(text)), noon)
			if r.isBatch { // FuzzBatch has the rules for those
				continue
			}
			if err == nil && (!wire.ValidKey(r.key) || r.name != "" && !wire.ValidName(r.name) || r.open() < 0 || r.open() > maxOpenWait || r.Lease%time.Millisecond != 0) {
				t.Errorf("%s accepted %+v", name, r)
			}
			if err == nil && r.check() != nil {
				t.Errorf("%s accepted %+v against the protocol: %v", name, r, r.check())
			}
		}
	})
}

func FuzzFieldsAgreeWithPackageJSON(f *testing.F) {
	f.Add(daily)
	f.Add(" { } ")
	f.Add(` {"k\u0065y" : "a\\", "key":"\",:}{" ,"":[1,{"a":[],"b":"]"}],"x":{"y":null} }` + "\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		dec := json.NewDecoder(strings.NewReader(text))
		if first, _ := dec.Token(); first != json.Delim('{') || !json.Valid([]byte(text)) || !utf8.ValidString(text) {
			return
		}
		for name, v := range value(text).fields {
			var want json.RawMessage
			wantName, _ := dec.Token()
			if err := dec.Decode(&want); err != nil || name != wantName || string(v) != string(want) {
				t.Fatalf("got %q: %s, want %q: %s (%v)", name, v, wantName, want, err)
			}
		}
		if dec.More() {
			t.Error("a field is missing")
		}
	})
}

func FuzzListAgreesWithPackageJSON(f *testing.F) {
	f.Add("[ ]")
	f.Add(`[1, "a:,]\\", {"b": [2, {}]} ,[],null]`)
	f.Add(`{"a": 1}`)
	f.Fuzz(func(t *testing.T, text string) {
		if !json.Valid([]byte(text)) || !utf8.ValidString(text) {
			return
		}
		const most = 5
		var want []json.RawMessage
		err := json.Unmarshal([]byte(text), &want)
		isShortList := err == nil && want != nil && len(want) <= most
		got, ok := value(text).trimmed().list(most)
		isSame := slices.EqualFunc(got, want, func(a value, b json.RawMessage) bool { return string(a) == string(b) })
		if ok != isShortList || ok && !isSame {
			t.Errorf("got %q, %v; want %q", got, ok, want)
		}
	})
}

func TestOpenAPIFileListsEveryFieldAndCode(t *testing.T) {
	spec, _ := os.ReadFile("../../docs/openapi.yaml")
	var api struct {
		Components struct {
			Schemas map[string]struct {
				Required   []string
				Properties map[string]struct{ Description string }
			}
		}
	}
	if err := yaml.Unmarshal(spec, &api); err != nil {
		t.Fatal(err)
	}
	schemas := api.Components.Schemas
	for code, status := range statuses {
		entry := fmt.Sprintf("`%s` (%d)", code, status)
		if !strings.Contains(schemas["Problem"].Properties["code"].Description, entry) {
			t.Errorf("openapi.yaml lacks the code %s", entry)
		}
	}
	forms := map[string]*operation{}
	names := map[string]string{"acquire": "Acquire", "renew": "Renew", "release": "Release", "cancel": "Cancel", "holders": "Observe"}
	for name, o := range operations {
		forms[names[name]] = o
		if batch := batchForms[o.op]; batch != nil {
			forms[names[name]+"Many"], forms[names[name]+"Entry"] = batch.whole, batch.entry
		}
	}
	for name, o := range forms {
		schema, fields := schemas[name], slices.Concat(o.required, o.optional)
		if slices.Sort(fields); !slices.Equal(slices.Sorted(maps.Keys(schema.Properties)), fields) || !slices.Equal(schema.Required, o.required) {
			t.Errorf("%s: openapi.yaml has %v, want %v", name, schema, o)
		}
	}
}
