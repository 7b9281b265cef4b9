package nodeconfig

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

// The recorded apply has added the client batch, replaced the admin eve by olga, and set max_waiters.
func TestFilesThatAReleaseReceivedStayInEffect(t *testing.T) {
	file := filepath.Join(released.Files(t, released.Fourth+"-level7", "applied"), "applied", SettingsFile)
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
