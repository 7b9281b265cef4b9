// Package librarytest tests the libraries against real servers: the Java and Rust libraries each by itself, and all
// four against each other. Its tests have the tag e2e.
package librarytest
