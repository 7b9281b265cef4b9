package jsonbody

import (
	"encoding/binary"
	"encoding/json"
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
		[]byte(text), []byte(mark + text), inUTF16(mark+text, binary.LittleEndian), inUTF16(mark+text, binary.BigEndian),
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

// mistakes are bodies, with a part of their error.
var mistakes = map[string]string{
	``:                           "at byte 0: unexpected end",
	`{key: s3cret}`:              "at byte 2: invalid character 'k'",
	`{"token": "s3cret",}`:       "at byte 20: invalid character '}'",
	`{"token": "s3cret"} {}`:     "at byte 21: ",
	`{"token": "s3cret`:          "at byte 17: unexpected end",
	`"{\"token\": \"s3cret\"}"`:  "doesn't start with {",
	` [{"key": "k"}]`:            "doesn't start with {",
	`null`:                       "doesn't start with {",
	"{\"key\": \"gr\xf6\xdfe\"}": "encode it as UTF-8",
	"{\x00}\x00":                 "encode it as UTF-8",
	"\xff\xfe{\x00}":             "encode it as UTF-8",
}

func TestMistakesAreNamedWithoutTheBody(t *testing.T) {
	for body, want := range mistakes {
		err := Check(Decode([]byte(body)))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3") {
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
	f.Fuzz(func(t *testing.T, body []byte) {
		text := Decode(body)
		var object map[string]json.RawMessage
		isObject := json.Unmarshal(text, &object) == nil && object != nil && utf8.Valid(text)
		if err := Check(text); (err == nil) != isObject {
			t.Errorf("%q: got %v", body, err)
		}
	})
}
