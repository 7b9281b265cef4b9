package coretest

import (
	"fmt"
	"strings"

	"github.com/ticketing-io/ticketing/core/service"
)

// quotaPrefix is the namespace of Config.quota. It has all keys of a Workload.
const quotaPrefix = "key-"

func (c Config) namespaces() []service.Namespace {
	if c.quota == 0 {
		return nil
	}
	return []service.Namespace{{Prefix: quotaPrefix, MaxLocks: c.quota, MaxWaiters: c.quota}}
}

// checkQuota checks the grants and cooling keys of the namespace after an entry.
func (l *Ledger) checkQuota(index uint64) {
	if l.quota == 0 {
		return
	}
	locks := 0
	for key, rows := range l.machine.Rows() {
		if strings.HasPrefix(key, quotaPrefix) {
			locks += rows
		}
	}
	if locks > l.quota {
		l.violation("entry %d leaves %d locks in a namespace with a quota of %d", index, locks, l.quota)
	}
}

// checkWaiters checks the waiters that a serving node counts for the namespace.
func (c *Cluster) checkWaiters() {
	if r, err := c.servingRun(); err == nil {
		for _, use := range r.service.Namespaces() {
			if use.Waiters < 0 || use.Waiters > use.MaxWaiters {
				c.Ledger.Violation("%s counts %d waiters in a namespace with a quota of %d", r.node.Name, use.Waiters, use.MaxWaiters)
			}
		}
	}
}

// checkQuotaIsFree checks that nothing counts towards the quotas of a cluster without locks.
func (c *Cluster) checkQuotaIsFree() error {
	r, err := c.servingRun()
	if err != nil {
		return err
	}
	for _, use := range r.service.Namespaces() {
		if use.Locks != 0 || use.Waiters != 0 {
			return fmt.Errorf("%s counts %d locks and %d waiters in an unused namespace", r.node.Name, use.Locks, use.Waiters)
		}
	}
	return nil
}
