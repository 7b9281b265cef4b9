package deploy

import (
	"strings"
	"testing"
)

func TestCheckReportsInvalidServices(t *testing.T) {
	for target, wants := range map[string][]string{
		TargetAppliance: {"time_servers[1]: invalid host", "syslog_server: invalid syslog server"},
		TargetSystemd:   {"time_servers[0]: only the target appliance", "syslog_server: only the target appliance"},
	} {
		s := specOf("abc", target)
		s.TimeServers, s.SyslogServer = []string{"ntp.example", "ntp.example:123"}, "logs.example"
		_, err := s.Check()
		for _, want := range wants {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", target, err, want)
			}
		}
	}
}
