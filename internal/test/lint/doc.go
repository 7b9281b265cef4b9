// Package lint checks the project's rules as tests: imports, pure packages, comments, links,
// the linters of Go, Rust and shell, and the builds for other systems. Each rule is a function that
// returns its findings, and has a test with a bad sample.
package lint
