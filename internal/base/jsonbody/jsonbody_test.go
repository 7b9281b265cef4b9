package jsonbody

import (
	"encoding/binary"
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

func inUTF16(text string, order binary.AppendByteOrder) (body []byte) {
	for _, unit := range utf16.Encode([]rune(text)) {
		body = order.AppendUint16(body, unit)
	}
	return body
}

func encodings(text string) [][]byte {
	const mark = "\ufeff"
	return [][]byte{
		[]byte(text), []byte(mark + text),
		inUTF16(text, binary.LittleEndian), inUTF16(mark+text, binary.LittleEndian),
		inUTF16(text, binary.BigEndian), inUTF16(mark+text, binary.BigEndian),
	}
}

func TestEveryEncodingGivesTheSameObject(t *testing.T) {
	for _, text := range []string{`{"key": "größe-🔒"}`, "\r\n{\r\n  \"key\": \"größe-🔒\"\r\n}\r\n"} {
		for _, body := range encodings(text) {
			var got struct{ Key string }
			decoded := Decode(body)
			if err := Check(decoded); err != nil || json.Unmarshal(decoded, &got) != nil || got.Key != "größe-🔒" {
				t.Errorf("%q: got %q, %v", body, got.Key, err)
			}
		}
	}
}

func TestUsualBodyCostsNoAllocation(t *testing.T) {
	body := []byte(`{"key": "order-42"}`)
	if n := testing.AllocsPerRun(100, func() { Decode(body) }); n != 0 {
		t.Errorf("got %v allocations", n)
	}
}

// mistakes are bodies, with the position and a part of the cause.
var mistakes = map[string][2]string{
	``:                              {"1, column 1", "empty"},
	`{key: order-42, lease: 30s}`:   {"1, column 2", "Windows shell"},
	`'{key:`:                        {"1, column 1", "cmd.exe"},
	`{\"key\": \"k\"}`:              {"1, column 2", "backslash is outside"},
	`{'key': 'k'}`:                  {"1, column 2", "not single"},
	`{“key”: “k”}`:                  {"1, column 2", "typographic"},
	`{"key": "k”}`:                  {"1, column 13", "typographic"},
	`{"key”: "k"}`:                  {"1, column 10", "typographic"},
	"{\n  \"key\": \"ö\",\n}":       {"3, column 1", "remove the comma"},
	`{"holding": ["1",]}`:           {"1, column 18", "remove the comma"},
	`key=order-42&lease=30s`:        {"1, column 1", "form encoding"},
	`%7B%22key%22%3A%22k%22%7D`:     {"1, column 1", "form encoding"},
	`System.Collections.Hashtable`:  {"1, column 1", "ConvertTo-Json"},
	`[object Object]`:               {"1, column 2", "JSON.stringify"},
	`"{\"key\": \"k\"}"`:            {"1, column 1", "encoded twice"},
	` [{"key": "k"}]`:               {"1, column 2", "a list"},
	"```json\n{}\n```":              {"1, column 1", "Markdown"},
	`null`:                          {"1, column 1", "starts with {"},
	`{"key": "k"} {}`:               {"1, column 14", "more text"},
	`{"key":`:                       {"1, column 8", "ends too early"},
	`{"key": "k`:                    {"1, column 11", "inside a string"},
	"{\"key\": \"k\n\"}":            {"1, column 11", "line break"},
	`{"key": "C:\jobs"}`:            {"1, column 13", "invalid escape"},
	`{"key": "ö" "wait": "1s"}`:     {"1, column 13", "a comma between"},
	`{"key": "k", "slots": }`:       {"1, column 23", "value is missing"},
	`{"key": "k", "lease": 30s}`:    {"1, column 25", "need double quotes"},
	`{"key": "k", "job": True}`:     {"1, column 21", "lower case"},
	`{"key": "k" /* the order */ }`: {"1, column 13", "no comments"},
	"{\"key\":\u00a0\"k\"}":         {"1, column 8", "invisible"},
	"{\"key\": \"gr\xf6\xdfe\"}":    {"1, column 12", "code page"},
	"{\x00}\x00\n":                  {"1, column 2", "valid UTF-16"},
}

func TestMistakesHaveTheirPositionAndCause(t *testing.T) {
	for body, want := range mistakes {
		err := Check(Decode([]byte(body)))
		if err == nil || !strings.HasPrefix(err.Error(), "line "+want[0]+": ") || !strings.Contains(err.Error(), want[1]) {
			t.Errorf("%q: got %v, want %q", body, err, want)
		}
	}
}

func FuzzCheck(f *testing.F) {
	for body := range mistakes {
		f.Add([]byte(body))
	}
	for _, body := range encodings(`{"key": "🔒"}`) {
		f.Add(body)
	}
	position := regexp.MustCompile(`^line [1-9]\d*, column [1-9]\d*: [ -~]+$`)
	f.Fuzz(func(t *testing.T, body []byte) {
		text := Decode(body)
		var object map[string]json.RawMessage
		isObject := json.Unmarshal(text, &object) == nil && object != nil && utf8.Valid(text)
		if err := Check(text); (err == nil) != isObject || err != nil && !position.MatchString(err.Error()) {
			t.Errorf("%q: got %v", body, err)
		}
	})
}
