package logurl

import (
	"net/url"
	"strings"
	"testing"
	"time"
)

func TestValuesAreEscaped(t *testing.T) {
	start := time.Date(2030, 5, 1, 12, 0, 5, 0, time.UTC)
	r := Run{Key: "a/b&c#{host}", Token: "7", Client: "db-1 x+y", Host: "db-1", Start: start, End: start.Add(time.Minute)}
	for template, want := range map[string]string{
		"https://l/{key}?c={client}":                  "https://l/a%2Fb%26c%23%7Bhost%7D?c=db-1%20x%2By",
		`https://l/?q={"h":"{host}"}&t={token}`:       `https://l/?q={"h":"db-1"}&t=7`,
		"http://l/?from={start}&to={end}":             "http://l/?from=2030-05-01T12%3A00%3A00Z&to=2030-05-01T12%3A01%3A10Z",
		"https://l/#from={start_ms}&to={end_ms}":      "https://l/#from=1903867200000&to=1903867270000",
		"https://l/?q=%7B%22h%22:%22%7Bhost%7D%22%7D": "https://l/?q=%7B%22h%22:%22db-1%22%7D",
		"https://l/?a=%7bstart_ms%7d&b={HOST}":        "https://l/?a=1903867200000&b=db-1",
		"https://l/?next=%2F%3Fc%3D%257Bclient%257D":  "https://l/?next=%2F%3Fc%3Ddb-1%2520x%252By",
		"https://l/?q=%7Bjob%7D&r={JOB}":              "https://l/?q=%7Bjob%7D&r={JOB}",
		"https://l/{trace_id}":                        "",
		"":                                            "",
	} {
		if err := Check(template); err != nil {
			t.Errorf("%s: %v", template, err)
		}
		if got := Fill(template, r); got != want {
			t.Errorf("%s: got %s, want %s", template, got, want)
		}
	}
}

func TestBadTemplatesAreRejected(t *testing.T) {
	for _, template := range []string{
		"javascript:alert(1)", "{key}", "//l/{key}", "ftp://l/", "https:///x", "https://{host}/", "https://l{key}", "https://l:{token}/",
		"https://%7Bhost%7D/", "https://%257Bhost%257D/", "https://{HOST}/",
		"https://u:p@l/", "https://{key}@l/", "https://l/{job}", "https://l/" + strings.Repeat("x", maxTemplate),
	} {
		if Check(template) == nil {
			t.Errorf("%.40s is accepted", template)
		}
	}
}

// FuzzFill checks that a client can't choose the site of a link.
func FuzzFill(f *testing.F) {
	f.Add("https://l/{key}?q={client}", "@evil/..")
	f.Add("https://l/?q=%7Bhost%7D&r=%257Bkey%257D", "@evil/..")
	f.Fuzz(func(t *testing.T, template, value string) {
		link := Fill(template, Run{Key: value, Client: value, Host: value})
		if link == "" || Check(template) != nil {
			return
		}
		want, _ := url.Parse(template)
		if got, err := url.Parse(link); err != nil || got.Host != want.Host || got.Scheme != want.Scheme {
			t.Errorf("%s became %s: %v", template, link, err)
		}
	})
}
