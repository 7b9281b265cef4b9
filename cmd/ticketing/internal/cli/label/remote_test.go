package label

import "testing"

func TestWhichCommandsWorkElsewhere(t *testing.T) {
	for line, want := range map[string]bool{
		`ssh db backup`: true,
		`/usr/bin/ssh -A -J x -l N -oSendEnv=W db`:                     true,
		`ssh -M -o ControlPersist=60 -L 1:a:1 db backup -N`:            true,
		`ssh db rsync -a /data /copy`:                                  true,
		`ssh db 'sleep 5; backup'`:                                     true,
		`/bin/sh /usr/local/bin/ssh db backup`:                         true,
		`/usr/bin/python3 /usr/bin/docker-compose exec db backup`:      true,
		`ssh -fNL 5432:db:5432 gate`:                                   false,
		`ssh gate -L 5432:db:5432 -N`:                                  false,
		`ssh -f -L 5432:db:5432 gate sleep 10`:                         false,
		`ssh -l app -W [db]:22 gate`:                                   false,
		`ssh gate nc db 22`:                                            false,
		`ssh -O exit db`:                                               false,
		`'ssh: /run/user/1000/ssh-control [mux]'`:                      false,
		`ssh -l app db rsync --server -logDtpre.iLsfxC . /copy`:        false,
		`ssh db sudo /usr/bin/rsync --server --sender . /data`:         false,
		`ssh -o SendEnv=GIT_PROTOCOL git@db "git-upload-pack 'a.git'"`: false,
		`ssh -x -oForwardAgent=no -s -- db sftp`:                       false,
		`ssh -x -- db scp -r -t /copy`:                                 false,
		`sudo -u app timeout 1h ssh db backup`:                         true,
		`sh -c 'cd /srv && ssh db dump | gzip >f'`:                     true,
		`sh -c 'exec ssh db backup'`:                                   true,
		`ticketing run other --try -- ssh db backup`:                   true,
		`docker exec db backup`:                                        true,
		`docker --tls container exec db backup`:                        true,
		`docker compose -f a.yml exec -T db backup`:                    true,
		`podman exec db backup`:                                        true,
		`kubectl -n prod --as admin exec db -- backup`:                 true,
		`kubectl -n prod run backup -i --rm --image=db`:                true,
		`docker run --rm image exec`:                                   false,
		`docker run image ssh db`:                                      false,
		`kubectl apply -f exec`:                                        false,
		`./backup.sh ssh`:                                              false,
		`rsync -e ssh a db:b`:                                          false,
		`sh -c 'ssh db prepare; ./backup.sh'`:                          false,
		`sh -c './backup.sh || ssh monitor report-error'`:              false,
	} {
		if got := IsRemote(split(line)[0].words); got != want {
			t.Errorf("%s: got %t", line, got)
		}
	}
}

func TestTheShellAroundTheSSHOfGitIsNoRemoteWork(t *testing.T) {
	argv := []string{"/bin/sh", "-c", `ssh -i key "$@"`, "ssh -i key", "db", "git-upload-pack 'a.git'"}
	if IsRemoteProcess(argv, true) {
		t.Error("it counts as work")
	}
}

func TestAContainerOutlivesOnlyAKilledClient(t *testing.T) {
	for line, want := range map[string]bool{
		`docker run --rm image backup`:                                  true,
		`sudo podman container run image`:                               true,
		`/usr/libexec/docker/cli-plugins/docker-compose compose run db`: true,
		`docker compose -f a.yml up`:                                    true,
		`docker start -a backup`:                                        true,
		`docker pull run`:                                               false,
		`docker logs -f db`:                                             false,
	} {
		words := split(line)[0].words
		if IsRemoteProcess(words, false) || IsRemoteProcess(words, true) != want {
			t.Errorf("%s: want false, and %t after SIGKILL", line, want)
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
