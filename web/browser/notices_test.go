package browser

import (
	"context"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

func TestACooldownAFailedReloadAndTheFormOfAnAppliance(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "ticketing.toml")
	save(t, file, nil)
	s, tokens := startSingle(t, "--config", file)
	err := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: clientNames["reports"]}).Hold(t.Context(), []string{"digest"}, client.HoldOptions{Cooldown: time.Hour, Overdue: client.Day},
		func(context.Context, []*client.Ticket) error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	save(t, file, []byte("typo = 1"))
	s.Signal(syscall.SIGHUP)
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.to("/job?key=digest")
	w.awaitText("no run starts before")
	w.awaitText("last reload of the server failed")
	w.awaitText("needs attention")
	w.keepScreenshot("job-cooldown")

	w.to("/deploy")
	w.set("target", "appliance")
	for _, field := range []string{"[name=time_servers]", "[name=syslog_server]"} {
		w.fill(field, "not/valid")
		w.await("document.querySelector(" + js(field) + ").getAttribute('aria-invalid') === 'true'")
	}
}

func TestLostGrantsHaveABannerButNeedNoAttention(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	beforeRestart := uint64(time.Now().Add(-time.Hour).UnixMicro())
	broker := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: clientNames["reports"]})
	if err := broker.Renew(t.Context(), "digest", beforeRestart, time.Minute); err == nil {
		t.Fatal("a grant from before the start was renewed")
	}

	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.awaitText(`for the key "digest"`)
	w.openConcern(`for the key "digest"`)
	w.await(says(".next-steps", "without --in-memory"))
	if text := w.text(); strings.Contains(strings.ToLower(text), "needs attention") {
		t.Errorf("got %s", text)
	}
	w.keepScreenshot("lost-grants")
}
