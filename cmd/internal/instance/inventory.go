package instance

import (
	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/inventory"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// inventory returns the lists of this node's inventory, given the credentials of the console's users.
func (i *Instance) inventory(credentials []access.Credential) inventory.Inventory {
	cfg := i.config.Load()
	v := inventory.Inventory{
		Tokens: i.sightings.Tokens(i.node.Clients().OpenConnections()), Users: usersOf(credentials, cfg),
		Receivers: i.notifier.Inventory(), Limits: limitsOf(&i.Node), // a reload doesn't change the limits
	}
	for _, rules := range i.node.Service().Namespaces() {
		v.Namespaces = append(v.Namespaces, inventory.Namespace{
			Prefix: rules.Prefix, Clients: configuredNames(rules.Clients), Observers: configuredNames(rules.Observers),
			MaxLocks: rules.MaxLocks, MaxWaiters: rules.MaxWaiters,
		})
	}
	for _, term := range i.certificates() {
		isDue := term.Stage(certs.Now()) != certs.Valid
		v.Certificates = append(v.Certificates, inventory.Certificate{Use: term.Use, Expires: term.NotAfter, Due: isDue})
	}
	return v
}

func usersOf(credentials []access.Credential, cfg *config.Config) (list []inventory.User) {
	for _, c := range credentials {
		list = append(list, inventory.User{Name: c.Name, Role: c.Role.String(), Manages: c.Manages.Prefixes(), Expires: c.Expires})
	}
	for _, g := range cfg.Admin.OIDC.Grants {
		list = append(list, inventory.User{Name: g.Value, Grant: g.Condition, Role: g.Role, Manages: g.Manages})
	}
	return list
}

func limitsOf(cfg *config.Config) []inventory.Limit {
	list := []inventory.Limit{
		{Setting: "max_waiters", Value: cfg.MaxWaiters},
		{Setting: "max_total_waiters", Value: cfg.MaxTotalWaiters},
		{Setting: "max_connections", Value: cfg.MaxConnections},
	}
	if cfg.HTTP.Listen != "" {
		list = append(list, inventory.Limit{Setting: "http.max_connections", Value: cfg.HTTP.MaxConnections})
	}
	return list
}
