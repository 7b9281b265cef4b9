package input

import "testing"

func TestMisspelledNamesOnlyASimilarName(t *testing.T) {
	known := []string{"listen", "max_waiters", "max_connections"}
	for name, want := range map[string]string{"max_conections": "max_connections", "listn": "listen", "raft": "", "": ""} {
		if got := Misspelled(name, known); got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
}

func TestTOMLHintAsksForQuotesOnlyAroundText(t *testing.T) {
	for line, want := range map[string]bool{
		"log_level = debug": true, "timeout=30s # why": true, "listen = 10.0.0.1:5225": true,
		"insecure = true # why": false, "max = 5 # why": false, `name = "a`: false, "hosts = [a": false, "name =": false,
	} {
		if got := TOMLHint([]byte("a = b\n"+line+"\n"), 2); (got != "") != want {
			t.Errorf("%s: got %q", line, got)
		}
	}
}
