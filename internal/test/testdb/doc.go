// Package testdb runs real database servers on loopback, for the tests of the fences.
package testdb
