package instance

import (
	"cmp"
	"context"
	"fmt"
	"net/url"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/access/openid"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

// providerOf returns the identity provider of a configuration, or nil. It reads files, but doesn't contact the provider.
func providerOf(cfg *config.Config, network *outbound.Network) (*access.Provider, error) {
	settings := &cfg.Admin.OIDC
	if settings.Issuer == "" {
		return nil, nil
	}
	files, err := cfg.OIDCFiles()
	if err != nil {
		return nil, err
	}

	client := openid.Config{
		Issuer: settings.Issuer, ClientID: settings.ClientID, ClientSecret: files.ClientSecret,
		CA: cmp.Or(files.CA, network.Roots()), Proxy: network.Proxy,
		Scopes: settings.Scopes, GroupsClaim: settings.GroupsClaim,
	}
	var grants []access.Grant
	for _, g := range settings.Grants {
		role, _ := access.ParseRole(g.Role) // package config has checked it
		manages, err := access.ManagesFor(role, g.Manages)
		if err != nil {
			return nil, fmt.Errorf("admin.oidc.grant: %w", err)
		}
		condition := access.Condition{Kind: g.Condition, Value: g.Value}
		grants = append(grants, access.Grant{Condition: condition, Role: role, Manages: manages})
		client.NeedsGroups = client.NeedsGroups || g.Condition == access.ByGroup
		client.NeedsEmail = client.NeedsEmail || g.Condition == access.ByEmail
	}
	return &access.Provider{Client: openid.New(client), Grants: grants}, nil
}

// otherNodes lets a console ask the other nodes about their sessions, and send them its changes.
type otherNodes struct {
	node    *node.Node
	console *console
}

func (h otherNodes) member(id string) (replica.Member, bool) {
	for _, m := range h.node.Members() {
		if m.ID == id {
			return m.Member, true
		}
	}
	return replica.Member{}, false
}

// Has implements access.Cluster.
func (h otherNodes) Has(id string) bool {
	_, ok := h.member(id)
	return ok
}

// Send implements access.Cluster.
func (h otherNodes) Send(ctx context.Context, id, method, path string, query url.Values, into any) error {
	to, ok := h.member(id)
	if !ok {
		return fmt.Errorf("node %s is not a member", id)
	}
	return h.console.forward.Send(ctx, to, method, path, query, into)
}
