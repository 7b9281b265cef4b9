// Package compat has the tests that keep today's program compatible with the latest release, and with the files of all releases:
//
//   - names_e2e_test.go: commands, flags, keys, variables, routes, JSON fields and metrics
//   - locks_e2e_test.go, described_e2e_test.go: the part of these names that the HTTP APIs have
//   - stored_e2e_test.go, history_test.go: configuration, credentials, audit logs, bundles, the history, runs, incidents and the profile
//   - libraries_e2e_test.go: the APIs of the Python, Java and Node libraries
//   - api_e2e_test.go: the API of the Go library
//   - rust_e2e_test.go: the API of the Rust library
//
// The released programs wrote the files in testdata/COMMIT, through record.sh. Never change them.
package compat
