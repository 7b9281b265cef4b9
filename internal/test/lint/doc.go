// Package lint enforces the project's rules in the form of tests. It checks imports, comments, links, and the packages that must
// not use clocks or I/O. It also runs the linters and type checkers of all languages, and builds the program for other systems.
// Each rule is a function that returns its findings, and has a test with an example that breaks the rule.
package lint
