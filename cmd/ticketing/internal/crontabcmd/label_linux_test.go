package crontabcmd

import "testing"

func TestADeclaredLabelRespectsTheQuotesInAWordWithAVariable(t *testing.T) {
	for _, command := range []string{
		`sh -c "PASS=\"a hush c\" job $HOME"`,
		`sh -c 'PASS="a hush c" job '$HOME`,
		`ssh host "PASS=\"a hush c\" job $DAY"`,
	} {
		declared, err := parsedCrontab(t, crontabMachine(), "@daily "+watchedRun+"-- "+command+"\n").Declared()
		if err != nil || len(declared) != 1 || declared[0].Label != "job" {
			t.Errorf("%s: got %+v, %v", command, declared, err)
		}
	}
}
