package config

import (
	"strings"
	"testing"
	"time"
)

func TestPrecedenceOfOldNames(t *testing.T) {
	for name, from := range map[string]Sources{
		"old key":              {Data: []byte(`trace.slow = "3s"`)},
		"new key over old key": {Data: []byte("[trace]\nslow_threshold = '3s'\nslow = 'bad'")},
	} {
		c, warnings, err := Load(from)
		if err != nil || c.Trace.Slow != 3*time.Second || len(warnings) != 1 {
			t.Errorf("%s: %v, warnings %v, error %v", name, c.Trace.Slow, warnings, err)
		}
	}
}

func TestInvalidValuesOfOldNamesAreReportedWhereTheyAreSet(t *testing.T) {
	_, _, err := Load(Sources{File: "a.toml", Data: []byte("[trace]\nsample = 2")})
	if want := "a.toml:2: trace.sample_ratio"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error %v, want %q", err, want)
	}
}
