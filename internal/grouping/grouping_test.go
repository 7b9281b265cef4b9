package grouping

import "testing"

func TestMatch(t *testing.T) {
	for _, test := range []struct {
		pattern, text string
		want          bool
	}{
		{"", "", true}, {"", "a", false}, {"*", "", true}, {"*", "abc", true}, {"a*", "abc", true}, {"a*", "bac", false}, {"*c", "abc", true}, {"a*c", "abc", true},
		{"a*b*c", "axxbyyc", true}, {"a*b*c", "axxbyy", false}, {"?", "é", true}, {"?", "", false}, {"??", "🎫", false}, {"*?", "日本", true}, {"a?c", "abc", true},
		{"**a**", "a", true}, {"*aab", "aaaaab", true}, {"orders/*/eu-?", "orders/7/eu-1", true}, {"[a]", "a", false}, {"[a]", "[a]", true},
	} {
		if got := Match(test.pattern, test.text); got != test.want {
			t.Errorf("%q matches %q: got %v", test.text, test.pattern, got)
		}
	}
}

func TestPatterns(t *testing.T) {
	for _, c := range [][3]string{
		{"order-42", "", "order-*"},
		{"stock/7/eu12", "", "stock/*/eu*"},
		{"user:550E8400-e29b-41d4-a716-446655440000:cart", "", "user:*:cart"},
		{"build/3fa9c1e", "", "build/*"},
		{"report-2026-12-26", "", "report-*-*-*"},
		{"defaced/facade", "", "defaced/facade"},
		{"3fa9c1ex", "", "*fa*c*ex"},
		{"team1/job-9", "team1/", "team1/job-*"},
		{"größe-1", "", "größe-*"},
		{"12", "", "*"},
	} {
		if got := Pattern(c[0], c[1]); got != c[2] {
			t.Errorf("%q: got %q, want %q", c[0], got, c[2])
		}
	}
}

func TestProgram(t *testing.T) {
	for client, want := range map[string]string{
		"checkout-7d9f8b6c5d-x2k9p worker.py[7]": "checkout-* worker.py", "api-5b8c7f6d94-cq4xz": "api-*", "agent-x2k9p node": "agent-* node", "db-0 python3": "db-* python3",
		"report-29123450-x2k9p sh": "report-* sh", "3f2a9c1b7d4e app": "* app", "web-store worker 7": "web-store worker *", "10.0.0.7": unnamed, "": "",
	} {
		if got := Program(client); got != want {
			t.Errorf("%q: got %q, want %q", client, got, want)
		}
	}
}
