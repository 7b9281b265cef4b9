// Package contention finds out who makes whom wait. A Ledger charges each moment of a wait to its cause, and a
// Profile keeps the sums by minute and by hour. DESIGN.md explains both.
package contention
