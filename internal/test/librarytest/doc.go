// Package librarytest runs the tests of the Java and Rust libraries that need a real server. They have the tag e2e.
package librarytest
