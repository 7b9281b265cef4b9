// Package starved has the benchmarks that run each library, and ticketing run, with the CPU limit of a small container.
// They need Linux and root, because the limit is a real control group:
//
//	go test -tags e2e -run '^$' -bench Starved/python -benchtime 1x -timeout 30m ./internal/test/starved
//
// They read these variables:
//
//   - LOCKS is the number of locks that a program holds (1000).
//   - CORES is its CPU limit (0.25). With 0, it has none.
//   - ROUND_TRIP is the network delay between the program and the nodes, such as 20ms.
//   - LIBRARY is a commit whose libraries replace today's, except for Go and Rust.
//   - PROGRAM is a server that is already built.
//
// Each library has a small program for them. It finds the cluster through TICKETING_CLIENT_FILE, uses the default
// options, and reads one command per line:
//
//   - "hold N" acquires N locks one after the other, and keeps them.
//   - "burst N" acquires and releases N other keys, in 200 threads or in N tasks.
//   - "try N" is the same, but doesn't wait for the locks.
//   - "report 0" does nothing.
//
// It answers each command with three numbers: how many of its calls have failed, how many of the kept locks are lost,
// and the fewest milliseconds that one of them has had left since the last answer. It checks that twice a second.
package starved
