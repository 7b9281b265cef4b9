// Package testdb runs real database servers on loopback, for the tests of the Python and Java fences.
package testdb
