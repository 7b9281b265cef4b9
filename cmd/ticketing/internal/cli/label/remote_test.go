package label

import "testing"

func TestWhichCommandsWorkElsewhere(t *testing.T) {
	for line, want := range map[string]bool{
		`ssh db backup`:                                   true,
		`/usr/bin/ssh -A -W x db`:                         true,
		`sudo -u app timeout 1h ssh db backup`:            true,
		`sh -c 'cd /srv && ssh db dump | gzip >f'`:        true,
		`sh -c 'exec ssh db backup'`:                      true,
		`ticketing run other --try -- ssh db backup`:      true,
		`docker exec db backup`:                           true,
		`docker --tls container exec db backup`:           true,
		`docker compose -f a.yml exec -T db backup`:       true,
		`podman exec db backup`:                           true,
		`kubectl -n prod --as admin exec db -- backup`:    true,
		`docker run --rm image exec`:                      false,
		`docker run image ssh db`:                         false,
		`kubectl apply -f exec`:                           false,
		`./backup.sh ssh`:                                 false,
		`rsync -e ssh a db:b`:                             false,
		`sh -c 'ssh db prepare; ./backup.sh'`:             false,
		`sh -c './backup.sh || ssh monitor report-error'`: false,
	} {
		if got := IsRemote(split(line)[0].words); got != want {
			t.Errorf("%s: got %t", line, got)
		}
	}
}

func TestOnlyAPlainPathNamesAProgram(t *testing.T) {
	for word, want := range map[string]string{
		"/opt/report.sh": "report.sh", "./a+b": "a+b", "python3.12": "python3.12",
		"mysqldump -pSECRET db": "", "mysql -pab/SECRET": "", "PASSWORD=SECRET": "", "PASSWORD=a/SECRET": "",
		"-pSECRET": "", "-pa/SECRET": "", "mysql://app:SECRET@db": "", "": "",
	} {
		if got := Program(word); got != want {
			t.Errorf("%q: got %q, want %q", word, got, want)
		}
	}
}
