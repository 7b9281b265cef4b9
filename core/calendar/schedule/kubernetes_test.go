package schedule

import (
	"strings"
	"testing"
)

func TestInKubernetesSpellsTheOtherDays(t *testing.T) {
	for text, want := range map[string]string{
		"0 0 */2 * 3":         "0 0 1-31/2 * 3",
		"0 0 1-7 * */2":       "0 0 1-7 * 0-6/2",
		"0 0 1,* * fri":       "0 0 * * fri",
		"@daily; 0 5 */2 * 3": "@daily; 0 5 1-31/2 * 3",
		"0 0 */2 * *":         "",
		"0 0 */1 * 3":         "",
		"0 0 */2,* * 3":       "",
		"0 0 13 * fri":        "",
		"@weekly":             "",
	} {
		got := ""
		other := mustParse(t, text, "Europe/Berlin").InKubernetes()
		if other != nil {
			got = other.String()
		}
		if got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

func TestFormsOfKubernetesHaveTheirSpellingForCron(t *testing.T) {
	now := instant(t, "2027-01-01T00:00:00Z")
	for text, forCron := range map[string]string{
		"0/5 * * * *":      "0-59/5 * * * *",
		"0 0 1/1 * ?":      "0 0 1-31/1 * *",
		"0 0 ? * MON":      "0 0 * * MON",
		"0 0 1/1 * mon":    "0 0 1-31/1 * mon", // every day, because 1/1 is not a star
		"0 0 * Feb/3 1/2":  "0 0 * Feb-12/3 1-6/2",
		"0/30 0 */2 * 3":   "0-59/30 0 1-31/2 * 3", // only Kubernetes starts it, so its rule for days holds
		"+1,,2 ?/+2 * * *": "1,2 */2 * * *",
		"*-5 0 * * *":      "* 0 * * *",
		"0 2 * * *\n":      "0 2 * * *",
	} {
		s := mustParse(t, text, "UTC")
		if !s.Same(mustParse(t, forCron, "UTC"), now) || s.InKubernetes() != nil {
			t.Errorf("%q means %q, and in Kubernetes %v", text, s.Words(), s.InKubernetes())
		}
		_, err := ParseCrontab(text, "UTC")
		if err == nil || !strings.Contains(err.Error(), "write '"+forCron+"'") {
			t.Errorf("%q in a crontab: %v; want the advice %q", text, err, forCron)
		}
		_, err = ParseCrontab(forCron, "UTC")
		if err != nil {
			t.Error(err)
		}
	}
}

func TestALineOfACrontabHasOneSchedule(t *testing.T) {
	for text, valid := range map[string]bool{"@daily": true, " 0\t0 */2 * 7": true, "@daily;@daily": false, "@reboot": false} {
		_, err := ParseCrontab(text, "UTC")
		if (err == nil) != valid {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestOnlyAMinuteOrHourOfKubernetesFollowsTheClock(t *testing.T) {
	for text, same := range map[string]string{"0 0/2 * * *": "0 */2 * * *", "0/30 2 * * *": "*/30 2 * * *", "0 2 ? * *": "0 2 * * *"} {
		if mustParse(t, text, "Europe/Berlin").ID() != mustParse(t, same, "Europe/Berlin").ID() {
			t.Errorf("%q differs from %q", text, same)
		}
	}
}
