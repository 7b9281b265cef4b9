// Package listing collects the evidence from which package problems judges, detects the server's own faults, and joins
// both with the present concerns to the list on Overview. It imports package diagnosis and never the reverse, so the
// list can't affect the server's health or an alert. It reads no clock.
package listing
