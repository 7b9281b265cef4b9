package deploy

import (
	"strings"
	"testing"
)

func newClusterSpec() Spec {
	return Spec{
		Name: "orders", Nodes: []Node{{ID: "a", Hosts: []string{"a.example.com"}}},
		Clients: []Client{{"app"}}, Admins: []Admin{{Name: "alice", Role: "admin"}},
	}
}

func TestOnlyNewClustersNameTheirJobsInMetrics(t *testing.T) {
	chosen := newClusterSpec()
	chosen.Settings = map[string]any{"metrics": map[string]any{"max_job_keys": 0}}

	for name, c := range map[string]struct {
		spec Spec
		want string // the value in the node's settings
	}{
		"a new cluster":         {newClusterSpec().WithInitialSettings(), "1000"},
		"an existing cluster":   {newClusterSpec(), ""},
		"the admin's own value": {chosen.WithInitialSettings(), "0"},
	} {
		b, err := Render(c.spec, Options{})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		_, rest, _ := strings.Cut(string(b.File("nodes/a/ticketing.toml")), "max_job_keys = ")
		if got, _, _ := strings.Cut(rest, "\n"); got != c.want {
			t.Errorf("%s: got max_job_keys %q, want %q", name, got, c.want)
		}
	}
}

func TestScriptsCanStillAddSettingsToANewClusterToml(t *testing.T) {
	text, err := newClusterSpec().WithInitialSettings().Format()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		first, last string // added to the file
		want        int64
	}{
		{want: 1000},
		{last: "[settings]\nmax_waiters = 7\n", want: 1000},
		{last: "[settings.metrics]\nmax_job_keys = 0\n", want: 0},
		{last: "[settings]\nmetrics.max_job_keys = 5\n", want: 5},
		{first: "settings = {max_waiters = 7}\n", want: 1000},
	} {
		file := []byte(c.first + string(text) + c.last)
		s, err := ParseSpec(file)
		if got := s.chosen(&Node{})[jobKeysSetting]; err != nil || got != c.want {
			t.Errorf("with %q: got %v and the error %v, want %d", c.first+c.last, got, err, c.want)
		}

		s.Clients = append(s.Clients, Client{"billing"})
		if _, ok := editSpecText(file, s); !ok {
			t.Errorf("with %q: a command can't change the file in place", c.first+c.last)
		}
	}
}

func TestEditingOrRemovingTheInitialSettingTakesEffect(t *testing.T) {
	text, err := newClusterSpec().WithInitialSettings().Format()
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]any{"max_job_keys = 10000": int64(10000), "max_job_keys = 0": int64(0), "": nil} {
		s, err := ParseSpec([]byte(strings.Replace(string(text), "max_job_keys = 1000", line, 1)))
		if got := s.chosen(&Node{})[jobKeysSetting]; err != nil || got != want {
			t.Errorf("with %q: got %v and the error %v, want %v", line, got, err, want)
		}
	}
}

func TestAddingANamespaceKeepsTheInitialSetting(t *testing.T) {
	s := newClusterSpec().WithInitialSettings().withDefaults()
	text, err := s.Format()
	if err != nil {
		t.Fatal(err)
	}
	s.admit("app", "app/")
	edited, ok := editSpecText(text, s)
	if !ok || !strings.Contains(string(edited), initialSettings[0].text()) {
		t.Errorf("got this file, valid: %v\n%s", ok, edited)
	}
}

func TestConnectionLimitOfANewClusterTomlSurvivesOtherEdits(t *testing.T) {
	formatted, err := newClusterSpec().WithInitialSettings().Format()
	if err != nil {
		t.Fatal(err)
	}
	text := string(formatted)
	const line = "max_connections = 8192"
	for name, c := range map[string]struct {
		file string
		want any
	}{
		"unedited":             {text, int64(8192)},
		"the example":          {strings.Replace(text, "# log_level", "log_level", 1), int64(8192)},
		"a second table":       {text + "[settings]\nmax_waiters = 7\n", int64(8192)},
		"an inline table":      {"settings = {max_waiters = 7}\n" + text, int64(8192)},
		"a script's own limit": {text + "[settings]\nmax_connections = 64\n", int64(64)},
		"an edited limit":      {strings.Replace(text, line, "max_connections = 64", 1), int64(64)},
		"a deleted limit":      {strings.Replace(text, line, "", 1), nil},
		"a file of 0.6.0":      {strings.Replace(text, initialSettings[1].text(), settingsHeaderExample, 1), nil},
	} {
		s, err := ParseSpec([]byte(c.file))
		if got := s.chosen(&Node{})[connectionsSetting]; err != nil || got != c.want {
			t.Errorf("%s: got %v and the error %v, want %v", name, got, err, c.want)
		}
		s.admit("app", "app/")
		_, isEdited := editSpecText([]byte(c.file), s)
		if !isEdited && name != "an inline table" {
			t.Errorf("%s: a command can't add a namespace in place", name)
		}
	}
}

func TestAKeyAppendedToAClusterTomlOf060StillBelongsToTheLastAdmin(t *testing.T) {
	text, err := newClusterSpec().withInitial(initialSettings[:1]).Format()
	if err != nil {
		t.Fatal(err)
	}
	s, err := ParseSpec(append(text, "manages = ['billing/']\n"...))
	if err != nil || s.Admins[0].Manages == nil {
		t.Errorf("got the admins %+v and the error %v, want one who manages billing/", s.Admins, err)
	}
}
