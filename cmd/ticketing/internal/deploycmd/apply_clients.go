package deploycmd

import (
	"context"
	"errors"
	"net/url"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/rollout"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// clientsTimeout limits all requests for the clients that a change shuts out.
const clientsTimeout = 7 * time.Second

// clientLister collects rollout.Clients from the leader.
type clientLister struct {
	leader *admincli.Remote
	rollout.Clients
}

// Clients returns what the leader has listed within clientsTimeout. The keys come last, because they can be millions.
func (c *bundleCluster) Clients(ctx context.Context) rollout.Clients {
	ctx, cancel := context.WithTimeout(ctx, clientsTimeout)
	defer cancel()

	l := &clientLister{leader: c.leader}
	errConnections, errNamespaces := l.connections(ctx), l.namespaces(ctx)
	jobUses, errJobs := l.jobs(ctx)
	errKeys := l.keys(ctx)
	l.Uses = append(l.Uses, jobUses...)
	l.Incomplete = l.Incomplete || errors.Join(errConnections, errNamespaces, errJobs, errKeys) != nil
	return l.Clients
}

func (l *clientLister) connections(ctx context.Context) error {
	var list apitypes.ConnectionList
	if err := l.leader.Get(ctx, "/connections", nil, &list); err != nil {
		return err
	}
	for _, o := range list.Open {
		l.Open = append(l.Open, rollout.Connection{Token: o.Token, Client: o.Client, Address: o.Address})
	}
	for _, o := range list.Ended {
		l.Closed = append(l.Closed, rollout.Connection{Token: o.Token, Client: o.Client, Address: o.Address})
	}
	l.Incomplete = l.Incomplete || len(list.Open) < list.Total
	return nil
}

func (l *clientLister) namespaces(ctx context.Context) error {
	var list apitypes.NamespaceList
	err := l.leader.Get(ctx, "/namespaces", nil, &list)
	for _, n := range list.Namespaces {
		l.Namespaces = append(l.Namespaces, config.Namespace{Prefix: n.Prefix, Clients: n.Clients, Observers: n.Observers})
	}
	return err
}

func (l *clientLister) jobs(ctx context.Context) (uses []rollout.Use, err error) {
	query := url.Values{"sort": {"key"}}
	for {
		var page jobs.List
		if err := l.leader.Get(ctx, "/jobs", query, &page); err != nil {
			return uses, err
		}
		for i := range page.Rows {
			uses = append(uses, useOfJob(&page.Rows[i]))
		}
		if page.Next == "" {
			return uses, nil
		}
		query.Set("after", page.Next)
	}
}

func useOfJob(j *jobs.Job) rollout.Use {
	u := rollout.Use{Kind: rollout.Job, Key: j.Key}
	for _, m := range j.Machines {
		u.Hosts = append(u.Hosts, m.Host)
	}
	if j.LastRun == nil {
		return u
	}

	u.Client = j.LastRun.Client
	if u.Hosts == nil && j.LastRun.Host != "" {
		u.Hosts = []string{j.LastRun.Host}
	}
	return u
}

func (l *clientLister) keys(ctx context.Context) error {
	query := url.Values{"sort": {"key"}, "limit": {strconv.Itoa(table.MaxRows)}}
	for {
		var page apitypes.KeyList
		if err := l.leader.Get(ctx, "/keys", query, &page); err != nil {
			return err
		}
		for _, row := range page.Rows {
			if err := l.key(ctx, &row); err != nil {
				return err
			}
		}
		if page.Next == "" {
			return nil
		}
		query.Set("after", page.Next)
	}
}

// key adds the holders and waiters of a key. Its row names only one holder.
func (l *clientLister) key(ctx context.Context, row *table.Form) error {
	add := func(kind, client, address string) {
		l.Uses = append(l.Uses, rollout.Use{Kind: kind, Key: row.Key, Client: client, Address: address})
	}
	if row.Holders <= 1 && row.Waiters == 0 {
		if row.Held {
			add(rollout.Holder, row.Client, row.Address)
		}
		return nil
	}

	var details apitypes.KeyDetails
	if err := l.leader.Get(ctx, "/key", url.Values{"key": {row.Key}}, &details); err != nil {
		return err
	}
	for _, h := range details.Holders {
		add(rollout.Holder, h.Client, h.Address)
	}
	for _, w := range details.Queue {
		add(rollout.Waiter, w.Client, w.Address)
	}
	l.Incomplete = l.Incomplete || len(details.Holders) < details.Row.Holders || len(details.Queue) < details.Total
	return nil
}
