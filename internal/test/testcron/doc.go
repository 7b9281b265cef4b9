// Package testcron runs Debian's cron in a mount namespace of its own, with a clock that the test sets.
package testcron
