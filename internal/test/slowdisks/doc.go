// Package slowdisks has the benchmark that runs real clusters on slow disks, and compares today's program with earlier versions.
package slowdisks
