// Package contention works out which clients make other clients wait, for the console's Requests page and "ticketing profile".
// A Ledger attributes each moment of a wait to its cause, and a Profile keeps the totals by minute and by hour. DESIGN.md
// explains both.
package contention
