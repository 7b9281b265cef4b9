package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

func TestOneLeakingPodStandsOutAmong200(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	for i := range 200 {
		pod := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: fmt.Sprintf("web-%d shop[1]", i)})
		acquire(t, pod, fmt.Sprint("cart:", i), 250*time.Second)
	}
	leaking := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: "web-77 shop[2]"})
	for i := range 20 {
		acquire(t, leaking, fmt.Sprint("leak:", i), 250*time.Second)
	}
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.to("/clients")
	w.await(namesIn(".client-list") + " === 'web-* shop200 clients,web-77 shop' && document.querySelectorAll('main table').length === 1")
	w.await(says(".title", `200 clients with`) + " && " + says(".client-list tbody tr", `^web-77 shop.*21`))
	w.button("Release…")
	w.awaitText("This releases 21 locks of web-77 shop")
	w.button("Cancel")
	w.clickMoving(".unfold")
	w.await("document.querySelectorAll('.client-list tbody tr').length === 201")

	w.to("/clients?show=connections&q=web-77")
	w.button("Close…")
	w.awaitText("This closes the connection of web-77 shop")
}

func TestAClientsPageLeadsToItsClosedConnections(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	b := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: "quant-1 forecast[7]"})
	acquire(t, b, "model", time.Minute).Close()
	b.Close()
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.to("/client?name=quant-1 forecast")
	w.click(".timeline .check input")
	w.await("location.hash.includes('result=not_granted')")
	w.click(`a[href*="show=closed"]`)
	w.await(says(".connections tbody", "quant-1 forecast"))
}
