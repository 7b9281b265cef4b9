// Package history remembers who held which key, who waited for it, which leases expired, and when no
// node served. Start with Store. In limited memory, it keeps unusual events for hours, the last holders
// of recently used keys, and counts per minute. The nodes of a cluster copy it from each other, so a new
// leader has it too. A File keeps it across restarts.
package history
