// Package recent finds the problems that only a node itself can see, such as a slow disk or a rejected client.
// A Meter measures them in slots, and the nodes copy each other's slots into their Store.
// All times are Unix times in milliseconds.
package recent
