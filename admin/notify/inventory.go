package notify

import (
	"github.com/ticketing-io/ticketing/admin/inventory"
	"github.com/ticketing-io/ticketing/core/config"
)

// Inventory lists the receivers and the heartbeat, each with this node's last delivery.
func (n *Notifier) Inventory() (list []inventory.Receiver) {
	settings, senders := n.Settings(), n.currentSenders()
	for _, t := range settings.Receivers {
		r := inventory.Receiver{Name: t.Name, Format: t.Format, Namespaces: t.Namespaces, To: t.To, From: t.From}
		if s := senders[t.Name]; s != nil {
			r.Last = s.last.delivery.Load()
		}
		if test := n.lastTestOf(t); test != nil && (r.Last == nil || !r.Last.At.After(test.At)) {
			r.Last = test
		}
		list = append(list, r)
	}
	if settings.HeartbeatURL != "" {
		list = append(list, inventory.Receiver{Name: config.HeartbeatName, Last: n.heartbeat.delivery.Load()})
	}
	return list
}
