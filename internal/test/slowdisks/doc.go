// Package slowdisks has the benchmark that runs real clusters on slow disks, and compares today's program with earlier versions.
// Other tests use ReplaceSyncs to count syncs, or to make them fail.
package slowdisks
