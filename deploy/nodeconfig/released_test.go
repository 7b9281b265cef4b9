package nodeconfig

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

// withRecorded runs a test with the configuration in a directory of a recording, a day after it was written.
func withRecorded(t *testing.T, recording, dir string, test func(t *testing.T, l *Loaded)) {
	top, _, _ := strings.Cut(dir, "/") // a pod has its Secrets beside the directory
	file := filepath.Join(released.Files(t, recording, top), dir, SettingsFile)
	installed, err := os.Stat(file)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(installed.ModTime().AddDate(0, 0, 1))) // so the certificates never expire
		l, err := Load(config.Sources{File: file})
		if err != nil {
			t.Fatal(err)
		}
		test(t, l)
	})
}

// sinceRelease runs withRecorded for a release and each later one.
func sinceRelease(t *testing.T, release, dir string, test func(t *testing.T, l *Loaded)) {
	for _, rec := range released.Newest(release) {
		t.Run(rec.Name, func(t *testing.T) { withRecorded(t, rec.Name, dir, test) })
	}
}

// The recorded apply has added the client batch, replaced the admin eve by olga, and set max_waiters.
func TestFilesThatAReleaseReceivedStayInEffect(t *testing.T) {
	sinceRelease(t, released.V0_3, "applied", func(t *testing.T, l *Loaded) {
		if !l.Received() || l.Unconfirmed() != "" || l.Returned() != "" {
			t.Errorf("the received files are not in effect: %v", l.Warnings)
		}
		if r := l.Revision; r.Number != 2 || !r.Descends(l.installation.revision) || r.Withdrawn.Through("eve").IsZero() {
			t.Errorf("got the revision %+v", r)
		}
		if l.Config.MaxWaiters != 77 || len(l.Config.ClientTokens) != 2 {
			t.Errorf("got max_waiters %d and %d client tokens", l.Config.MaxWaiters, len(l.Config.ClientTokens))
		}
		var users []string
		for _, c := range l.Credentials {
			users = append(users, c.Name)
		}
		if !slices.Contains(users, "olga") || slices.Contains(users, "eve") {
			t.Errorf("got the users %q", users)
		}
	})
}

// The installed files still have the admin eve, whom the recorded apply has removed.
func TestRevocationsOfAReleaseOutlastItsDataDirectory(t *testing.T) {
	sinceRelease(t, released.V0_11, "applied", func(t *testing.T, l *Loaded) {
		if err := os.RemoveAll(l.Config.Cluster.DataDir); err != nil {
			t.Fatal(err)
		}
		l, err := Load(l.sources)
		if err != nil {
			t.Fatal(err)
		}
		var users []string
		for _, c := range l.Credentials {
			users = append(users, c.Name)
		}
		if l.Received() || !slices.Contains(users, "alice") || slices.Contains(users, "eve") {
			t.Errorf("got the users %q in revision %v", users, l.Revision)
		}
		if !l.hasForgottenOperator("eve", time.Now().AddDate(0, 0, -2)) {
			t.Errorf("the certificate of eve isn't among the revocations %v", l.revocations)
		}
	})
}

func TestDescriptionsThatAReleaseReceivedOrInstalledOpen(t *testing.T) {
	for _, dir := range []string{"applied", "machine/etc/ticketing"} {
		sinceRelease(t, released.V0_8, dir, func(t *testing.T, l *Loaded) {
			data, err := l.description()
			if err != nil {
				t.Fatal(err)
			}
			d, err := description.Parse(data)
			if err != nil || d.Revision.ID != l.Revision.ID || d.Revision.Number != 2 || d.Files["cluster.toml"] == "" {
				t.Errorf("%s: got the revision %v and %d files: %v", dir, d.Revision, len(d.Files), err)
			}
		})
	}
}

// The node has missed an apply that replaced the client web by batch.
func TestCredentialsThatAReleaseTookStayInEffect(t *testing.T) {
	sinceRelease(t, released.V0_4, "taken", func(t *testing.T, l *Loaded) {
		if l.Revision.Number != 1 || l.CredentialRevision().Number != 2 {
			t.Fatalf("got files of revision %v, and credentials of %v", l.Revision, l.CredentialRevision())
		}
		tokens := l.Config.ClientTokens
		if len(tokens) != 1 || !strings.Contains(string(l.taken().Tokens), "batch "+string(tokens[0].Secret())) {
			t.Errorf("got %d client tokens, want only that of batch", len(tokens))
		}
	})
}

func TestFilesThatAReleaseFoundInstalledStayConfirmed(t *testing.T) {
	sinceRelease(t, released.V0_4, "sent", func(t *testing.T, l *Loaded) {
		if l.Received() || l.hasCopies || !l.knowsDelivered() || l.Unconfirmed() != "" {
			t.Errorf("got the record %+v", l.record)
		}
	})
}

// The second installer has changed the client port from 5225.
func TestRecordsOfAReleasedInstallerOpen(t *testing.T) {
	sinceRelease(t, released.V0_4, "machine/etc/ticketing", func(t *testing.T, l *Loaded) {
		if previous := l.installation.previous(); !l.hasCopies || !strings.HasSuffix(previous["listen"], ":5225") {
			t.Errorf("got the previous settings %q, and copies: %t", previous, l.hasCopies)
		}
		before, after := l.installation.signOfAge(time.Now().Add(-time.Hour)), l.installation.signOfAge(time.Now().Add(time.Hour))
		if before != "" || !strings.Contains(after, "more than a day old") {
			t.Errorf("got the sign %q after 23 hours, and %q after 25", before, after)
		}
	})
}

// The Secrets have replaced the client web by batch and renewed the certificate. Then the credentials were rolled back.
func TestRevocationsOfAReleasedPodStayInEffect(t *testing.T) {
	sinceRelease(t, released.V0_5, "pod/ticketing", func(t *testing.T, l *Loaded) {
		if !l.InPod() || l.CredentialRevision().Number == 1 || len(l.record.Pod.Revoked) == 0 {
			t.Fatalf("got the credentials of revision %v, and the record %+v", l.CredentialRevision(), l.record.Pod)
		}
		tokens := l.Config.ClientTokens
		if len(tokens) != 1 || !strings.Contains(string(l.taken().Tokens), "batch "+string(tokens[0].Secret())) {
			t.Errorf("got %d client tokens, want only that of batch", len(tokens))
		}
		if len(l.refusals) != 1 || !strings.Contains(l.refusals[0], credentialsSuffix) {
			t.Errorf("got the refusals %q, want one for the credentials", l.refusals)
		}

		stored, err := l.store.readRecord()
		if err != nil {
			t.Fatal(err)
		}
		hasRenewedPair := bytes.Equal(stored.Pod.Certificate, l.record.Pod.Certificate) && bytes.Equal(stored.Pod.Key, l.record.Pod.Key)
		if !hasRenewedPair || stored.Pod.Certificate == nil {
			t.Error("the record lacks the renewed certificate")
		}
	})
}

func TestMarkerFileOfAReleaseShowsThatTheNodeHasServed(t *testing.T) {
	sinceRelease(t, released.V0_5, "lost", func(t *testing.T, l *Loaded) {
		if sign := l.signOfService(); !strings.Contains(sign, "has served before") {
			t.Errorf("got the sign %q", sign)
		}
	})
}

// The file has no content, so the recordings leave it out.
func TestEmptiedFileOf060ShowsThatTheNodeHasServed(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, ".emptied"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if !store(dir).wasEmptied() {
		t.Error("the file is ignored")
	}
}
