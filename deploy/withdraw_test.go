package deploy

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
)

// withEve returns a Spec with one more user.
func withEve(s Spec, role string) Spec {
	s.Admins = append(slices.Clone(s.Admins), Admin{Name: "eve", Role: role})
	return s
}

// withdraws reports whether the nodes of a bundle reject a user's operator certificate from another bundle.
func withdraws(t *testing.T, b, from *Bundle, name string) bool {
	t.Helper()
	r, err := revision.Parse(b.File("nodes/a/" + revision.File))
	if err != nil {
		t.Fatal(err)
	}
	list, err := parseCertificates(from.File(adminDir(name) + "/operator.pem"))
	if err != nil {
		t.Fatal(err)
	}
	return r.Withdrawn.Covers(name, list[0].NotBefore)
}

func TestAFormerAdminLosesAllCertificates(t *testing.T) {
	s := specOf("a")
	first := render(t, withEve(s, "admin"), Options{})
	renewed := render(t, withEve(s, "admin"), Options{Keep: first, Now: testTime.Add(day), change: change{renew: true}})
	if text := renewed.File("nodes/a/" + revision.File); strings.Contains(string(text), "withdrawn") {
		t.Errorf("nobody has left, but got %s", text)
	}

	offline := &Bundle{Files: slices.DeleteFunc(slices.Clone(renewed.Files), func(f File) bool { return strings.HasSuffix(f.Path, "ca-key.pem") })}
	for how, next := range map[string]Spec{"removed": s, "lower role": withEve(s, "viewer")} {
		b := render(t, next, Options{Keep: offline, Now: testTime.Add(day - time.Minute)}) // this clock is behind
		if !withdraws(t, b, first, "eve") || !withdraws(t, b, renewed, "eve") || withdraws(t, b, first, "alice") {
			t.Errorf("%s: got %s", how, b.File("nodes/a/"+revision.File))
		}
		if !strings.Contains(fmt.Sprint(b.Notes), "eve no longer has the role admin") {
			t.Errorf("%s: got the notes %v", how, b.Notes)
		}

		again := render(t, next, Options{Keep: b, Now: testTime.Add(2 * day)})
		if file := "nodes/a/" + revision.File; string(again.File(file)) != string(b.File(file)) {
			t.Errorf("%s: another render has changed the revision", how)
		}
	}
}

func TestALaterAdminOfTheSameNameWorks(t *testing.T) {
	s := specOf("a")
	earlier := render(t, withEve(s, "admin"), Options{})
	for range 2 { // all in the same second
		removed := render(t, s, Options{Keep: earlier})
		const file = "admins/eve/operator.pem"
		later := render(t, withEve(s, "admin"), Options{Keep: removed.with(file, earlier.File(file))})
		if !withdraws(t, later, earlier, "eve") || withdraws(t, later, later, "eve") {
			t.Fatalf("got %s", later.File("nodes/a/"+revision.File))
		}
		earlier = later
	}
}

func TestPodsGetTheWithdrawals(t *testing.T) {
	s := specOf("a", TargetKubernetes)
	b := render(t, s, Options{Keep: render(t, withEve(s, "admin"), Options{})})
	text := string(b.File("nodes/kustomization.yaml"))
	if !strings.Contains(text, "=a/"+revision.File) {
		t.Errorf("got\n%s", text)
	}
	if b.Unrendered() {
		t.Error("the bundle counts as edited")
	}
}

func TestOnlyANewCAMakesRoomForMoreWithdrawals(t *testing.T) {
	s := specOf("a")
	m := &maker{s: s, out: &Bundle{}, now: testTime}
	m.before.Cluster = withEve(s, "admin")
	for i := range revision.MaxWithdrawn {
		m.revision.Withdrawn = append(m.revision.Withdrawn, revision.Withdrawal{Name: fmt.Sprint(i), Through: testTime.Add(-day)})
	}
	withCAOf := func(created time.Time) error {
		m.cluster = &trust{file: render(t, s, Options{Now: created}).File("nodes/a/" + clusterCAs)}
		return m.withdrawOperators()
	}

	if err := withCAOf(testTime.Add(-2 * day)); err == nil || !strings.Contains(err.Error(), "rotate-ca") {
		t.Errorf("got %v, want the limit", err)
	}
	if err := withCAOf(testTime); err != nil || len(m.withdrawn) != 1 {
		t.Errorf("got %v and %d withdrawals, want one", err, len(m.withdrawn))
	}
}
