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

func TestADeclaredLabelHasNoValueOfAVariable(t *testing.T) {
	text := "WORD=hush\n@daily " + watchedRun + "-- php artisan $WORD\n"
	declared, err := parsedCrontab(t, crontabMachine(), text).Declared()
	if err != nil || len(declared) != 1 || declared[0].Label != "artisan" {
		t.Errorf("got %+v, %v", declared, err)
	}
}
