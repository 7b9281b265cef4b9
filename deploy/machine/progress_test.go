package machine

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

const (
	firstBuild  = "1.9.0.20270115093000"
	secondBuild = "1.9.0.20270115093001"
)

func putFile(t *testing.T, name, content string) {
	t.Helper()
	err := errors.Join(os.MkdirAll(filepath.Dir(path(name)), 0o700), os.WriteFile(path(name), []byte(content), 0o600))
	if err != nil {
		t.Fatal(err)
	}
}

// runFirstBuild makes this machine an appliance that runs firstBuild, and accepts updates that are signed with a key.
func runFirstBuild(t *testing.T, key ed25519.PublicKey) {
	t.Helper()
	t.Setenv("DESTDIR", t.TempDir())
	der, err := x509.MarshalPKIXPublicKey(key)
	if err != nil {
		t.Fatal(err)
	}
	putFile(t, updateKey, string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})))
	putFile(t, buildFile, firstBuild+"\n")
	for _, dir := range []string{updateDir, filepath.Dir(progressFile), filepath.Dir(installedFile)} {
		putFile(t, dir+"/keep", "")
	}
}

func TestBuildNumberIsTheTimeOfTheBuild(t *testing.T) {
	t.Setenv("DESTDIR", t.TempDir())
	if build, built := Build(); build != "" || !built.IsZero() {
		t.Errorf("without the file: got %q, %v", build, built)
	}
	putFile(t, buildFile, firstBuild+"\n")
	if build, built := Build(); build != firstBuild || built.Format(time.RFC3339) != "2027-01-15T09:30:00Z" {
		t.Errorf("got %q, %v", build, built)
	}
}

// The server takes the running build from the root file system, and the installer takes it from the kernel's name.
func TestOnlyANewerBuildIsAccepted(t *testing.T) {
	public, private := newKey(t)
	runFirstBuild(t, public)
	for build, want := range map[string]bool{
		secondBuild: true, "1.10.0.20260101000000": true,
		firstBuild: false, "1.9.0.20270115092959": false, "1.9.0": false, "1.8.0.20280101000000": false,
	} {
		parts := newUpdate(private, build)
		if err := Updates("1.9.0")(pack(t, parts)); (err == nil) != want {
			t.Errorf("%s: the server returned %v", build, err)
		}

		s, _ := newSlots(t)
		running := "ticketing-" + firstBuild + "+2-1.efi"
		if err := os.Rename(filepath.Join(s.kernelDir, "ticketing-1.9.0.efi"), filepath.Join(s.kernelDir, running)); err != nil {
			t.Fatal(err)
		}
		_, err := s.install(pack(t, parts), public)
		names := s.names(t)
		installed := slices.Contains(names, "ticketing-"+build+"+3.efi")
		if installed != want || !slices.Contains(names, running) {
			t.Errorf("%s: the installer returned %v, and left %q", build, err, names)
		}
	}
}

func TestLastUpdateFollowsARebuild(t *testing.T) {
	public, private := newKey(t)
	runFirstBuild(t, public)
	expect := func(want apitypes.UpdateProgress) {
		t.Helper()
		var got apitypes.UpdateProgress
		if last := LastUpdate(); last != nil {
			got = *last
		}
		if got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	install := func(result error) {
		if err := Updates("1.9.0")(pack(t, newUpdate(private, secondBuild))); err != nil {
			t.Fatal(err)
		}
		expect(apitypes.UpdateProgress{State: apitypes.UpdateInstalling})
		withProgress(func() (string, error) {
			os.Remove(filepath.Join(path(updateDir), updateName))
			expect(apitypes.UpdateProgress{State: apitypes.UpdateInstalling})
			return secondBuild, result
		})
	}
	boot := func(build string) {
		os.Remove(path(progressFile))
		putFile(t, buildFile, build)
	}

	expect(apitypes.UpdateProgress{})
	install(errors.New("disk error"))
	expect(apitypes.UpdateProgress{State: apitypes.UpdateFailed, Error: "disk error"})

	install(nil)
	boot(firstBuild)
	expect(apitypes.UpdateProgress{State: apitypes.UpdateFellBack, Build: secondBuild})

	install(nil)
	expect(apitypes.UpdateProgress{State: apitypes.UpdateWaiting, Build: secondBuild})
	boot(secondBuild)
	expect(apitypes.UpdateProgress{})
}
