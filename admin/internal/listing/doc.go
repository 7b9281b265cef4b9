// Package listing collects the evidence from which package problems judges, detects the server's past faults, and puts
// the episodes under the open findings for the list on Overview. No detector of findings imports it, so the list can't
// affect the server's health or an alert. It reads no clock.
package listing
