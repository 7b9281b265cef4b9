package grouping

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestMatch(t *testing.T) {
	for _, test := range []struct {
		pattern, text string
		want          bool
	}{
		{"", "", true}, {"", "a", false}, {"*", "", true}, {"*", "abc", true}, {"a*", "abc", true}, {"a*", "bac", false}, {"*c", "abc", true}, {"a*c", "abc", true},
		{"a*b*c", "axxbyyc", true}, {"a*b*c", "axxbyy", false},
		{"?", "é", true}, {"?", "", false}, {"??", "🎫", false}, {"*?", "日本", true}, {"a?c", "abc", true},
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
		{"cart_01HZX3K9QWERTYV5B7N8M2P4RS", "", "cart_*"},
		{"SynchronizeS3BucketsNightly", "", "SynchronizeS*BucketsNightly"},
		{"12", "", "*"},
	} {
		if got := Pattern(c[0], c[1]); got != c[2] {
			t.Errorf("%q: got %q, want %q", c[0], got, c[2])
		}
	}
}

func TestProgram(t *testing.T) {
	for client, want := range map[string]string{
		"checkout-7d9f8b6c5d-x2k9p worker.py[7]": "checkout-* worker.py", "api-5b8c7f6d94-cq4xz": "api-*",
		"agent-x2k9p node": "agent-* node", "db-0 python3": "db-* python3",
		"report-29123450-x2k9p sh": "report-* sh", "3f2a9c1b7d4e app": "* app", "web-store worker 7": "web-store worker *", "10.0.0.7": unnamed, "": "",
	} {
		if got := Program(client); got != want {
			t.Errorf("%q: got %q, want %q", client, got, want)
		}
	}
}

func TestCommon(t *testing.T) {
	for texts, want := range map[string]string{
		"": "", "17": "17", "a b": "", "stock:ab stock:ac": "stock:*", "a:invoice b:invoice": "*:invoice", "a:b a:x:b": "a:*",
		"crm/a/contact/1 crm/b/contact/2": "crm/*/contact/*", "mail:a@x.com mail:b@y.com": "mail:*", "größe-a grüße-a": "*-a",
		"mail:a@eu.corp.com mail:b@us.corp.org": "mail:*",
	} {
		if got := Common(strings.Fields(texts)); got != want {
			t.Errorf("%q: got %q, want %q", texts, got, want)
		}
	}
}

var web = Owner{Program: "web"}

// keyOf replaces each N in a form by a new name, and each T by one of 60 tenants.
func keyOf(form string, random *rand.Rand) string {
	name := func(random *rand.Rand) string {
		return strings.Map(func(rune) rune { return 'g' + random.Int32N(20) }, "......")
	}
	for strings.Contains(form, "N") {
		form = strings.Replace(form, "N", name(random), 1)
	}
	tenant := random.Uint64N(60)
	return strings.ReplaceAll(form, "T", name(rand.New(rand.NewPCG(tenant/3, 0)))+[]string{"-labs", "-foods", "-press"}[tenant%3])
}

func TestEachKindOfKeyKeepsItsWords(t *testing.T) {
	forms := map[string]string{
		"T:invoice": "*:invoice", "T:export": "*:export", "signup:N.N@N.com": "signup:*", "rollup:2027-01-01": "rollup:*-*-*",
		"cart_N": "cart_*", "order_N": "order_*", "N-sync": "*-sync", "N-draft-N": "*-draft-*", "leader": "leader",
		"crm/T/contact/7": "crm/*/contact/*", "crm/T/deal/7": "crm/*/deal/*", "wiki/T/page/N": "wiki/*/page/*",
		"shop:cart:N": "shop:cart:*", "shop:user:N": "shop:user:*", "shop:order:7": "shop:order:*",
		"lock:cart_N": "lock:cart_*", "lock:user_N": "lock:user_*", "import:/mnt/T/N.csv": "import:/mnt/*/*.csv",
	}
	list := slices.Sorted(maps.Keys(forms))
	for seed := range uint64(2) {
		var l Learner
		random := rand.New(rand.NewPCG(seed, 0))
		for range 200 {
			for range 40 {
				g := Group{web, Pattern(keyOf(list[random.IntN(len(list))], random), "")}
				l.See(Group{web, l.Wildcards.Apply(g)}, 1)
			}
			l.Learn()
		}
		for form, want := range forms {
			pattern := Pattern(keyOf(form, random), "")
			if got := l.Wildcards.Apply(Group{web, pattern}); got != want {
				t.Errorf("seed %d: %s became %s, want %s", seed, pattern, got, want)
			}
			if got := l.Wildcards.Apply(Group{Owner{Program: "other"}, pattern}); got != pattern {
				t.Errorf("seed %d: another program's %s became %s", seed, pattern, got)
			}
		}
	}
}

func TestAFewNamesAndDozensOfKindsStay(t *testing.T) {
	for form, count := range map[string]int{"job:N": manyNames - 2, "shop:N:*": manyKinds - 2, "N": manyKinds - 2} {
		var l Learner
		random := rand.New(rand.NewPCG(1, 0))
		l.See(Group{web, strings.ReplaceAll(form, "N", "*")}, 1)
		for range count {
			l.See(Group{web, keyOf(form, random)}, 1)
		}
		if l.Learn() {
			t.Errorf("%s: learned %v", form, l.Wildcards)
		}
	}
}

func TestLearningForOneProgramKeepsTheWildcardsOfOthers(t *testing.T) {
	var l Learner
	for _, o := range []Owner{web, {Program: "other"}} {
		l.Adopt(Group{o, "user:*"})
		l.Learn()
	}
	if got := l.Wildcards.Apply(Group{web, "user:alice"}); got != "user:*" {
		t.Errorf("got %s", got)
	}
}

func TestAFilterNamesWhatItCannotSeparate(t *testing.T) {
	var l Learner
	l.Adopt(Group{web, "crm/*/contact/*"})
	l.Adopt(Group{web, "*:invoice"})
	l.Learn()
	for typed, want := range map[string]string{
		"crm/*":           "[crm/*/contact/* crm/leader] []",
		"crm/acme/*":      "[] [crm/*/contact/*]",
		"order:*":         "[order:* order:new] [*:invoice]",
		"order:1*":        "[] [order:*]",
		"order:n*":        "[order:new] []",
		"order:new":       "[order:new] []",
		"order:17":        "[] [order:*]",
		"order:old":       "[] []",
		"acme:*":          "[] [*:invoice]",
		"files/a/b/*.csv": "[] [files/**]",
		"files/*":         "[files/**] []",
		"nothing/*":       "[] []",
	} {
		f := Filter{Text: typed, Wildcards: l.Wildcards}
		var selected []string
		for _, pattern := range []string{"crm/*/contact/*", "crm/leader", "order:*", "order:new", "*:invoice", "files/**"} {
			f.See(Group{web, pattern})
			if f.Selects(pattern) {
				selected = append(selected, pattern)
			}
		}
		if got := fmt.Sprint(selected, f.Wider()); got != want {
			t.Errorf("%s: got %s, want %s", typed, got, want)
		}
	}
}

func TestEveryPatternMatchesItsKeys(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	letters := []rune("ab1é:/-.*?@")
	text := func() string {
		return strings.Map(func(rune) rune { return letters[random.IntN(len(letters))] }, "........"[random.IntN(8):])
	}
	var l Learner
	weights := Weights{}
	for range 1500 {
		key := text()
		g := Group{web, Pattern(key, "")}
		l.See(g, 1)
		l.Learn()
		weights[g]++
		for _, pattern := range []string{g.Pattern, g.Prefix(), l.Wildcards.Apply(g), Common([]string{text(), key})} {
			if pattern != "" && !Match(pattern, key) {
				t.Fatalf("%q doesn't match %q", pattern, key)
			}
		}
	}
	for g, pattern := range weights.Fold(100) {
		if pattern != "" && !Match(pattern, g.Pattern) {
			t.Fatalf("%q doesn't match %q", pattern, g.Pattern)
		}
	}
}

func TestOnlyAKeyWithoutItsOwnGroupHasAStandIn(t *testing.T) {
	for typed, want := range map[string]string{"order:17": "order:*", "order:1*": "", "leader": "", "files/a": ""} {
		f := Filter{Text: typed}
		for _, pattern := range []string{"order:*", "leader", "files/**"} {
			f.See(Group{web, pattern})
		}
		if got := f.StandIn(); got != want {
			t.Errorf("%s: got %q, want %q", typed, got, want)
		}
	}
}

func TestAFilterDoesNotNameAGroupThatCannotMatch(t *testing.T) {
	for typed, pattern := range map[string]string{"*:?": "order:new", "order:1:*": "order:*"} {
		f := Filter{Text: typed}
		f.See(Group{web, pattern})
		if got := f.Wider(); len(got) > 0 {
			t.Errorf("%s: got %q", typed, got)
		}
	}
}

func TestABusyKeyKeepsItsNameAmongBareNames(t *testing.T) {
	var l Learner
	random := rand.New(rand.NewPCG(1, 0))
	l.See(Group{web, "scheduler"}, busyFactor)
	for range manyKinds {
		l.See(Group{web, keyOf("N", random)}, 1)
	}
	l.Learn()
	for pattern, want := range map[string]string{"scheduler": "scheduler", "alice": "*", "": ""} {
		if got := l.Wildcards.Apply(Group{web, pattern}); got != want {
			t.Errorf("%q became %q, want %q", pattern, got, want)
		}
	}
}

func TestAWildcardWithAWordComesFirst(t *testing.T) {
	var l Learner
	l.Adopt(Group{web, "*:*"})
	l.Adopt(Group{web, "user:*"})
	l.Learn()
	if got := l.Wildcards.Apply(Group{web, "user:alice"}); got != "user:*" {
		t.Errorf("got %s", got)
	}
}

func TestLearningGoesOnAfterTooManyPatterns(t *testing.T) {
	var l Learner
	for depth := range maxSeen { // no two of these have the same separators
		l.See(Group{web, "dir" + strings.Repeat("/a", depth/32) + strings.Repeat(":a", depth%32)}, 1)
	}
	l.Learn()
	random := rand.New(rand.NewPCG(1, 0))
	for range manyNames {
		l.See(Group{web, keyOf("user:N", random)}, 1)
	}
	l.Learn()
	if got := l.Wildcards.Apply(Group{web, "user:alice"}); got != "user:*" {
		t.Errorf("got %s", got)
	}
}

func TestOnlyANameShowsThatAPatternWasLearned(t *testing.T) {
	for key, want := range map[string]bool{"user:alice": true, "user:17": false, "cart:alice": false, "": false} {
		if got := (Group{web, "user:*"}).IsLearnedFrom(key); got != want {
			t.Errorf("%q: got %v", key, got)
		}
	}
}

func TestRareKeysFoldIntoTheirLongestPrefix(t *testing.T) {
	busy, rare := Group{web, "files/eu/index"}, Group{web, "files/eu/notes"}
	weights, random := Weights{busy: busyFactor, rare: 1}, rand.New(rand.NewPCG(1, 0))
	for range manyNames {
		weights[Group{web, keyOf("files/eu/N", random)}] = 1
	}
	if f := weights.FoldRare(); f.Apply(rare) != "files/eu/**" || f.Apply(busy) != busy.Pattern {
		t.Errorf("got %v", f)
	}
}
