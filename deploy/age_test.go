package deploy

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
)

func TestOnlyANewRevisionOfAServiceHasANewDate(t *testing.T) {
	later := testTime.Add(30 * day)
	for target, afterChange := range map[string]time.Time{TargetSystemd: later, TargetAppliance: later, TargetCompose: testTime, TargetKubernetes: testTime} {
		s := specOf("a", target)
		first := render(t, s, Options{})
		same := render(t, s, Options{Keep: first, Now: later})
		s.Clients = append(s.Clients, Client{"billing"})
		changed := render(t, s, Options{Keep: first, Now: later})

		for b, want := range map[*Bundle]time.Time{first: testTime, same: testTime, changed: afterChange} {
			if got, err := revision.ParseMade(b.File("nodes/a/" + revision.MadeFile)); err != nil || !got.Equal(want) {
				t.Errorf("%s: got %v, %v; want %v", target, got, err, want)
			}
		}
	}
}

func TestUserDataAndVolumesHaveTheirDate(t *testing.T) {
	for target, file := range map[string]string{TargetSystemd: cloudInitFile, TargetAppliance: volumeFile} {
		b := render(t, specOf("a", target), Options{})
		if !strings.Contains(unpacked(t, b, "nodes/a/"+file), string(revision.EncodeMade(testTime))) {
			t.Errorf("%s has no date", file)
		}
	}
}

func TestInstallerOfAnOldBundleIsNew(t *testing.T) {
	m, began := newTestMachine(t), time.Now().Truncate(time.Second)
	m.mustRun(nodeInstaller(t, render(t, specOf("a", TargetSystemd), Options{}), nil), "sh")
	made, err := revision.ParseMade([]byte(readFile(t, m.root, "etc/ticketing", revision.MadeFile)))
	if err != nil || made.Before(began) || made.After(time.Now()) {
		t.Errorf("got %v, %v", made, err)
	}
}

func TestInstallationNeverForgetsThatANodeHasServed(t *testing.T) {
	script := nodeInstaller(t, render(t, specOf("a", TargetSystemd), Options{}), nil)
	const served, data = "etc/ticketing/" + revision.ServedFile, "var/lib/ticketing/"
	for name, c := range map[string]struct {
		change string
		want   bool
	}{
		"it has never run":                       {"true", false},
		"it has served":                          {"echo yes > " + served, true},
		"0.3.0 has granted locks":                {"rm " + served + "; touch " + data + "node.json " + data + ".granted", true},
		"0.3.0 has lost its data":                {"rm " + served + "; echo $PWD/var/lib/ticketing >> etc/ticketing/installed", true},
		"0.3.0 was installed, but has never run": {"rm " + served + "; echo $PWD/var/lib/ticketing >> etc/ticketing/installed; touch " + data + ".installed", false},
	} {
		m := newTestMachine(t)
		m.mustRun(script, "sh")
		m.mustRun([]byte("cd "+m.root+"; mkdir -p "+data+"; "+c.change), "sh", "-e")
		m.mustRun(script, "sh")
		info, err := os.Stat(filepath.Join(m.root, served))
		if err != nil || (info.Size() > 0) != c.want || info.Mode() != 0o660 {
			t.Errorf("%s: got %+v, %v", name, info, err)
		}
	}
}

func TestUnitsNeedTheMountOfTheirData(t *testing.T) {
	s := specOf("a", TargetSystemd)
	s.Nodes[0].DataDir = "/srv/locks"
	packaged, _, err := PackagedService()
	if err != nil {
		t.Fatal(err)
	}
	for dir, unit := range map[string][]byte{"/srv/locks": render(t, s, Options{}).File("nodes/a/ticketing.service"), defaultDataDir: packaged} {
		if !strings.Contains(string(unit), "\nRequiresMountsFor="+dir+"\n") {
			t.Errorf("the unit doesn't need %s:\n%s", dir, unit)
		}
	}
}
