// Package librarytest tests the libraries against real servers: each against the table of cases in clients/cases, all
// against each other, and the Java and Rust libraries by themselves. Its tests have the tag e2e.
package librarytest
