package config

import (
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"time"
)

// Users rely on each setting's names and range, and on whether a reload applies it. After adding a setting, run this with -update.
func TestKeys(t *testing.T) {
	ranges := enforcedRanges()
	var b strings.Builder
	for _, k := range Keys() {
		if k.Help == "" || strings.HasSuffix(k.Help, ".") {
			t.Errorf("%s: help %q", k.Name, k.Help)
		}
		fmt.Fprintf(&b, "%s %s --%s", k.Name, k.Env, k.Flag)
		if k.Reload {
			b.WriteString(", reloadable")
		}
		if ranges[k.Name] != "" {
			b.WriteString(", " + ranges[k.Name])
		}
		b.WriteString("\n")
	}
	fmt.Fprintf(&b, "\nfaults that are reported together if the defaults are missing:\n%s\n", strings.Join(faultyKeys(t), "\n"))
	golden(t, "testdata/keys.golden", b.String())
}

// faultyKeys returns the key of each fault of a configuration that has no defaults, in the reported order.
func faultyKeys(t *testing.T) (keys []string) {
	c := Config{Listen: ":1", ClientTokensFile: "never read", Advertise: "0.0.0.0:1", Cluster: Cluster{NodeID: "a"}}
	faults, _ := validate(c).(Faults)
	for _, f := range faults {
		keys = append(keys, f.Key)
		if f.Source != "" {
			t.Errorf("%s: got a source, want none", f)
		}
	}
	return keys
}

// enforcedRanges returns "LOW to HIGH" for each setting that has a range, as the fault for a negative value states it.
func enforcedRanges() map[string]string {
	ranges := map[string]string{}
	for i, k := range Keys() {
		c := Default()
		c.Cluster.NodeID = "a"
		switch field := c.settings()[i].field.(type) {
		case *int:
			*field = -1
		case *float64:
			*field = -1
		case *time.Duration:
			*field = -1
		}
		faults, _ := validate(c).(Faults)
		for _, f := range faults {
			if f.Key == k.Name && strings.HasPrefix(f.Text, "value out of range: ") {
				_, ranges[k.Name], _ = strings.Cut(f.Text, "; use ")
			}
		}
	}
	return ranges
}

// sample is a value of a setting, as text and in TOML.
type sample struct{ text, toml string }

func bareSample(value any) sample { return sample{fmt.Sprint(value), fmt.Sprint(value)} }

func quotedSample(text string) sample { return sample{text, strconv.Quote(text)} }

// sampleFor returns a value of the key's type that differs from its current one. It need not pass the key's validation.
func sampleFor(t *testing.T, k Key) sample {
	t.Helper()
	switch field := k.field.(type) {
	case *bool:
		return bareSample(!*field)
	case *int:
		return bareSample(*field + 1)
	case *float64:
		return bareSample(*field + 0.5)
	case *time.Duration:
		return quotedSample((*field + time.Second).String())
	case *slog.Level:
		return quotedSample("warn")
	case *string:
		return quotedSample(sampleString(k))
	case *[]string:
		return sample{"a,b", `["a", "b"]`}
	case *[]Token:
		return sample{"0123456789abcdef,fedcba9876543210", `["0123456789abcdef", "fedcba9876543210"]`}
	case *[]Member:
		return sample{"n=h:1=h:2,m=h:3=h:4=h:5", `[{id="n",raft="h:1",client="h:2"},{id="m",raft="h:3",client="h:4",admin="h:5"}]`}
	}
	t.Fatalf("%s: add a sample for the type %T", k.Name, k.field)
	return sample{}
}

func sampleString(k Key) string {
	switch k.Value {
	case "FILE", "DIR":
		return "/sample"
	case "HOST:PORT":
		return "[::1]:1"
	case "URL":
		return "https://example.com/"
	}
	return "n" // as a node's ID, it names one of the sample members
}
