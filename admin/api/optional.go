package api

import (
	"cmp"

	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/admin/internal/judge"
	"github.com/ticketing-io/ticketing/admin/inventory"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/diskspace"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// deadlockFinder is the optional part of Locks that finds deadlocks.
type deadlockFinder interface{ Deadlocks() []service.Deadlock }

var _ deadlockFinder = (*service.Service)(nil)

// optionalParts has what the dependencies offer beyond their interfaces in Config, which are released and can't gain methods.
type optionalParts struct {
	// These are nil if the dependency lacks them.
	jobRecords        jobRecords
	jobBoard          jobBoard
	machineRecords    machineRecords
	holderPages       holderPages
	interventions     interventions
	exempter          exempter
	scanner           scanner
	connectionLimiter connectionLimiter
	restartable       restartable
	inspectable       inspectable
	editor            edit.Editor
	backupLog         *backups.Log

	// These have empty substitutes. An empty store reports all times as unknown.
	deadlocks    func() []service.Deadlock
	cuts         func() []replica.Cut
	strangers    func() []replica.Stranger
	diskSpace    func() diskspace.Reading
	inventory    func() inventory.Inventory
	requests     *requests.Store
	measurements *recent.Store
	judge        *judge.Judge
}

// optional resolves the parts at the first call. New would be too early, because a program may complete Config afterwards.
func (a *API) optional() *optionalParts {
	if a.parts.Load() == nil {
		a.parts.CompareAndSwap(nil, new(a.optionalParts()))
	}
	return a.parts.Load()
}

func (a *API) optionalParts() optionalParts {
	c := &a.Config
	p := optionalParts{deadlocks: emptyList[service.Deadlock], cuts: emptyList[replica.Cut], strangers: emptyList[replica.Stranger]}
	p.jobRecords, _ = c.Locks.(jobRecords)
	p.jobBoard, _ = c.Locks.(jobBoard)
	p.machineRecords, _ = c.Locks.(machineRecords)
	p.holderPages, _ = c.Locks.(holderPages)
	p.interventions, _ = c.Locks.(interventions)
	p.exempter, _ = c.Locks.(exempter)
	p.scanner, _ = c.Locks.(scanner)
	p.connectionLimiter, _ = c.Connections.(connectionLimiter)
	p.restartable, _ = c.Appliance.(restartable)
	p.inspectable, _ = c.Appliance.(inspectable)
	p.backupLog, _ = c.BackupLog.(*backups.Log)

	if b, ok := c.Bundles.(interface{ Editor() edit.Editor }); ok {
		p.editor = b.Editor()
	}
	if finder, ok := c.Locks.(deadlockFinder); ok {
		p.deadlocks = finder.Deadlocks
	}
	if n, ok := c.Node.(interface{ Cuts() []replica.Cut }); ok {
		p.cuts = n.Cuts
	}
	if n, ok := c.Node.(interface{ Strangers() []replica.Stranger }); ok {
		p.strangers = n.Strangers
	}
	p.diskSpace = func() diskspace.Reading { return diskspace.Reading{} }
	if n, ok := c.Node.(interface{ DiskSpace() diskspace.Reading }); ok {
		p.diskSpace = n.DiskSpace
	}
	p.inventory = func() inventory.Inventory { return inventory.Inventory{} }
	if n, ok := c.Node.(interface{ Inventory() inventory.Inventory }); ok {
		p.inventory = n.Inventory
	}

	var judged *problems.Store
	if tables := c.Memory.Tables; tables != nil {
		p.requests, _ = (*tables)[requests.Name].(*requests.Store)
		p.measurements, _ = (*tables)[recent.TableName].(*recent.Store)
		judged, _ = (*tables)[problems.Name].(*problems.Store)
	}
	p.requests = cmp.Or(p.requests, requests.New())
	p.measurements = cmp.Or(p.measurements, new(recent.Store))
	p.judge = a.newJudge(&p, cmp.Or(judged, problems.NewStore(problems.MaxEpisodes)))
	return p
}

func emptyList[T any]() []T { return nil }
