package config

import (
	"strings"
	"testing"
)

func TestWhereTheLocksAreKept(t *testing.T) {
	const memory, disk = "in_memory = true\n", "data_dir = '/file'\n"
	type flags = map[string]string
	for name, test := range map[string]struct {
		from Sources
		want string // the data directory, "memory", or a part of the error
	}{
		"no setting":          {Sources{}, "/default/127.0.0.1:5225"},
		"not in memory":       {Sources{Data: []byte(memory), Flags: flags{"in-memory": "false"}}, "/default/"},
		"directory":           {Sources{Data: []byte(disk)}, "/file"},
		"memory":              {Sources{Data: []byte(memory)}, "memory"},
		"variable over file":  {Sources{Data: []byte(disk), Env: env("TICKETING_IN_MEMORY", "1")}, "memory"},
		"flag wins":           {Sources{Env: env("TICKETING_IN_MEMORY", "1"), Flags: flags{"data-dir": "/x"}}, "/x"},
		"both in a file":      {Sources{Data: []byte(memory + disk)}, "set only one"},
		"both flags":          {Sources{Flags: flags{"in-memory": "true", "data-dir": "/flag"}}, "set only one"},
		"memory in a cluster": {Sources{Data: []byte(memory + "[cluster]")}, "in_memory: only valid for a single"},
		"an invalid address":  {Sources{Flags: flags{"listen": "nowhere"}}, "invalid address"},
	} {
		test.from.DefaultPlace = func(listen string) (Place, error) { return Place{DataDir: "/default/" + listen}, nil }
		c, _, err := Load(test.from)
		got := c.DataDir
		if c.InMemory {
			got += "memory"
		}
		if err != nil && strings.Contains(err.Error(), test.want) {
			continue
		}
		if err != nil || !strings.HasPrefix(got, test.want) || c.InMemory == c.Durable() {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, test.want)
		}
	}
}

func TestTheFirstOfSeveralStateDirectoriesCounts(t *testing.T) {
	if got := StateDir(env("STATE_DIRECTORY", "/var/lib/first:/var/lib/second")); got != "/var/lib/first" {
		t.Errorf("got %q", got)
	}
}
