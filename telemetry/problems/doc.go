// Package problems finds what has harmed clients, explains it, and keeps it for 30 days. See DESIGN.md, and start
// reading at Judge.
//
// All times are Unix times in milliseconds, and all durations are milliseconds.
package problems
