package display

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestTextEscapesInvisibleCharacters(t *testing.T) {
	for text, want := range map[string]string{
		"order-42 für Zoë":      "order-42 für Zoë",
		"ร้านค้า":               "ร้านค้า", // Thai vowel signs and tones
		"हिन्दी":                "हिन्दी",  // Hindi vowel signs
		"鍵 ключ مفتاح":          "鍵 ключ مفتاح",
		"two\nlines":            "two\nlines",
		"evil\u202etxt":         `evil\u202etxt`, // reverses the text
		"a\u2800b":              `a\u2800b`,      // a blank letter
		"a\u3164b\uffa0":        `a\u3164b\uffa0`,
		"a\u200db\u034f\ufe0f":  `a\u200db\u034f\ufe0f`,
		"e\u0301":               `e\u0301`, // looks like é
		"\x1b[31mred\x7f\u009b": `\x1b[31mred\x7f\u009b`,
		"\xff\U000e0001\r\t":    `\xff\U000e0001\r\t`,
	} {
		if got := Text(text); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func FuzzJSON(f *testing.F) {
	for _, text := range []string{"order-42", "right\u202eot\u200ftfel", "a\u2800\u3164", "\x7f\u009b", "ร้านค้า", "\U000e0001"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		text = strings.ToValidUTF8(text, "?")
		plain, err := json.Marshal(text)
		if err != nil {
			t.Fatal(err)
		}
		shown := JSON(plain)
		for _, r := range string(shown) {
			if !IsVisible(r) {
				t.Fatalf("%q contains the invisible character %q", shown, r)
			}
		}
		var read string
		if err := json.Unmarshal(shown, &read); err != nil || read != text {
			t.Fatalf("%q decodes to %q: %v", text, read, err)
		}
		if !utf8.Valid(shown) {
			t.Fatal("the result is not UTF-8")
		}
	})
}
