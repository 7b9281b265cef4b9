// Package lint checks the project's rules as tests: imports, pure packages, comments, links,
// and the tools gofmt, vet, staticcheck and shellcheck. Each rule is a function that
// returns its findings, and has a test with a bad sample.
package lint
