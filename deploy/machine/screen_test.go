package machine

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

type brokenScreen struct{}

func (brokenScreen) Write([]byte) (int, error) { return 0, errors.New("no such device") }

// Screens show a new status within seconds, and are not redrawn without a change.
func TestTheScreenStaysCurrent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var screen bytes.Buffer
		var mu sync.Mutex // guards status
		status := Status{Version: "1.0.0", Addresses: []string{"10.0.0.5"}, AdminPort: "5280", Health: "starting"}
		ctx, cancel := context.WithCancel(t.Context())
		go Show(ctx, []io.Writer{brokenScreen{}, &screen}, func() Status {
			mu.Lock()
			defer mu.Unlock()
			return status
		})
		time.Sleep(3 * refresh)
		synctest.Wait()
		if got := strings.Count(screen.String(), clear); got != 1 || !strings.Contains(screen.String(), "https://10.0.0.5:5280/") {
			t.Errorf("drawn %d times: %q", got, screen.String())
		}
		mu.Lock()
		status.Health = "healthy"
		mu.Unlock()
		time.Sleep(refresh)
		synctest.Wait()
		if !strings.Contains(screen.String(), "healthy") {
			t.Errorf("the new state is missing: %q", screen.String())
		}
		cancel()
	})
}

func TestTheScreenWithoutANetwork(t *testing.T) {
	text := (&Status{Version: "1.0.0", Code: "ABCD-EFGH"}).Text()
	if !strings.Contains(text, "DHCP") || strings.Contains(text, "https://") || strings.Contains(text, "ABCD") {
		t.Error(text)
	}
}

func TestOnlyATrialsScreenLeadsToTheNextStep(t *testing.T) {
	for _, trial := range []bool{true, false} {
		text := (&Status{Trial: trial}).Text()
		for _, part := range []string{"client token", "Deploy page", addressExample} {
			if strings.Contains(text, part) != trial {
				t.Errorf("want %q only on a trial:%s", part, text)
			}
		}
	}
}

// The server accepts the configuration of an appliance without a bundle.
func TestSetup(t *testing.T) {
	dir := t.TempDir()
	if err := Setup(dir, time.Now()); err != nil {
		t.Fatal(err)
	}
	cfg, _, err := config.Load(config.Sources{File: filepath.Join(dir, "ticketing.toml"), Env: func(string) (string, bool) { return "", false }})
	if err != nil {
		t.Fatal(err)
	}
	if cfg.HTTP.Listen != ":5227" {
		t.Errorf("got the HTTP API on %q, want the port that the firewall admits", cfg.HTTP.Listen)
	}
	if sum, err := Fingerprint(cfg.Admin.Cert); err != nil || !cfg.Durable() || strings.Count(sum, ":") != 31 {
		t.Errorf("got fingerprint %q, %v", sum, err)
	}
}

func TestATrialOfAnEarlierVersionGetsOneClientTokenAndKeepsItsSettings(t *testing.T) {
	t.Setenv("DESTDIR", t.TempDir())
	dir, file := path(configDir), filepath.Join(path(configDir), "ticketing.toml")
	const earlier = "listen = ':5225'\ninsecure = true\n[admin]\nlisten = '127.0.0.1:5281'\n"
	if err := errors.Join(setUpConsole(dir, time.Now()), os.WriteFile(file, []byte(earlier), 0o644)); err != nil {
		t.Fatal(err)
	}

	var tokens [2]string
	for i := range tokens {
		if err := Setup(dir, time.Now()); err != nil {
			t.Fatal(err)
		}
		tokens[i], _ = new(Machine).TrialToken()
	}
	cfg, _, err := config.Load(config.Sources{File: file})
	if err != nil || len(cfg.ClientTokens) != 1 || cfg.Admin.Listen != "127.0.0.1:5281" {
		t.Fatalf("got %v, %q, %v", cfg.ClientTokens, cfg.Admin.Listen, err)
	}
	if want := string(cfg.ClientTokens[0].Secret()); tokens != [2]string{want, want} {
		t.Errorf("got %q, want %q", tokens, want)
	}

	if err := os.Remove(filepath.Join(dir, "console.pem")); err != nil {
		t.Fatal(err)
	}
	if token, _ := new(Machine).TrialToken(); token != "" {
		t.Error("an appliance with a bundle shows its tokens")
	}
}

func TestTheScreenNamesTheCertificateThatItsURLServes(t *testing.T) {
	company, own := t.TempDir(), t.TempDir()
	if err := errors.Join(Setup(company, time.Now()), Setup(own, time.Now())); err != nil {
		t.Fatal(err)
	}
	cfg := config.Default()
	cfg.Admin.Cert, cfg.Admin.Key = filepath.Join(company, "console.pem"), filepath.Join(company, "console-key.pem")
	cfg.TLS.Cert, cfg.TLS.Key = filepath.Join(own, "console.pem"), filepath.Join(own, "console-key.pem")
	if got := ConsoleCertificate(&cfg, []string{"192.0.2.1"}); got != cfg.TLS.Cert {
		t.Errorf("got %s, which lacks the address", got)
	}
	if choice, err := nodeconfig.ConsoleCertificates(&cfg, false); err != nil || choice.UsesOwn("", "192.0.2.1") {
		t.Errorf("without a bundle, the console must keep its certificate; the error is %v", err)
	}
}
