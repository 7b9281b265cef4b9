package schedule

import "testing"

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
