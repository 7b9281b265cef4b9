package lazy

import "testing"

func panics(f func()) (yes bool) {
	defer func() { yes = recover() != nil }()
	f()
	return false
}

func TestATestCompilesAtOnce(t *testing.T) {
	if !panics(func() { MustCompile("(") }) {
		t.Error("an invalid pattern was accepted")
	}
}

func TestAProgramCompilesOnFirstUse(t *testing.T) {
	inTest = false
	defer func() { inTest = true }()
	invalid := MustCompile("(")
	if !panics(func() { invalid.MatchString("") }) {
		t.Error("an invalid pattern was used")
	}
	if got := MustCompile(`\d+`).FindString("key-42"); got != "42" {
		t.Errorf("got %q, want 42", got)
	}
}
