//go:build appliance

package appliance_test

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

// Without a bundle, the appliance is a durable single server. Its locks survive a power failure, even in the middle of
// writes.
func TestSingleServer(t *testing.T) {
	m := newMachine(t, "4G")
	m.start()
	first := m.acquire("order-1")
	m.awaitScreen("healthy: locks are granted")
	if page := m.must("curl", "--silent", "--insecure", "--show-error", "https://"+m.console+"/"); !strings.Contains(page, "<title>") {
		t.Errorf("the console's page: got %q", page)
	}
	m.signIn()
	writes := exec.Command(env(t, "TICKETING"), "bench", "--addr", m.locks, "--duration", "1m")
	if err := writes.Start(); err != nil {
		t.Fatal(err)
	}
	time.Sleep(20 * time.Second)
	m.pullPower()
	writes.Process.Kill()
	writes.Wait()

	m.start()
	second := m.acquire("order-2")
	if number(t, second) <= number(t, first) {
		t.Errorf("after a restart, the fencing token is %s, want more than %s", second, first)
	}
	if out, err := m.run(env(t, "TICKETING"), "acquire", "order-1", "--addr", m.locks, "--try"); err == nil {
		t.Errorf("the lock was free after a power failure: %s", out)
	}
}

func number(t *testing.T, token string) uint64 {
	t.Helper()
	n, err := strconv.ParseUint(token, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// signIn signs in to the console with the code on the screen, and returns the file with the cookies.
func (m *machine) signIn() (cookies string) {
	m.t.Helper()
	var code string
	m.await("a code on the screen", func() bool {
		boots := strings.Split(m.screen.text(), "BdsDxe: starting") // from the firmware; a restart ends all codes
		found := regexp.MustCompile(`with the code ([A-Z2-7]{4}-[A-Z2-7]{4})`).FindAllStringSubmatch(boots[len(boots)-1], -1)
		if found == nil {
			return false
		}
		code = found[len(found)-1][1]
		return true
	})
	cookies = filepath.Join(m.t.TempDir(), "cookies")
	out := m.must("curl", "--silent", "--cookie-jar", cookies, "--insecure", "--show-error", "--header", "Content-Type: application/json",
		"--data", `{"token":"`+code+`"}`, "https://"+m.console+"/api/v1/session")
	if !strings.Contains(out, `"role":"admin"`) {
		m.t.Fatalf("sign in with %s: %s", code, out)
	}
	return cookies
}
