// Package starved has the benchmarks that run each library, and ticketing run, with the CPU limit of a small container.
// They need Linux and root, because the limit is a real control group:
//
//	go test -tags e2e -run '^$' -bench Starved/python -benchtime 1x -timeout 30m ./internal/test/starved
//
// Two tests use the same programs. "make upgrade-test" takes them through an upgrade and a rollback, and "make soak"
// through many failovers.
//
// The benchmarks read these variables:
//
//   - LOCKS is the number of locks that a program holds (1000).
//   - CORES is its CPU limit (0.25). With 0, it has none.
//   - NODE_CORES is the CPU limit of each node in BenchmarkOutage (0.05), BenchmarkOverload (0.08) and
//     BenchmarkFailover (0.12).
//   - WORKERS is the number of its threads or tasks that compute in BenchmarkStarved (4). With 0, it is idle.
//   - BURST is the number of acquires in that benchmark's burst (2000).
//   - RUNS is how often BenchmarkBusy, BenchmarkManyLocks and BenchmarkFailover run each case (5).
//   - LANGUAGES selects the libraries of those last two and of the soak, such as go,rust.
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
//   - "contend N" is like burst, but the calls take turns at 16 keys, and sleep for up to 50 microseconds.
//   - "work N" starts N threads or tasks that compute from then on. A task yields every 5 milliseconds.
//   - "report 0" does nothing.
//
// Some programs have further commands:
//
//   - "gather N" is like hold, but acquires the locks concurrently, as a burst does (Java, Python and Node).
//   - "block N" keeps the GIL or blocks the event loop from then on, in steps of N milliseconds (Python and Node).
//     The steps sleep, so they need no CPU time.
//   - "pace N" acquires and releases N keys, 60 per second, and waits up to 200 milliseconds for each (Java).
//   - "rate N" starts N such calls per second from then on, each with a new key (Go and Rust).
//   - "calls 0" ends those calls. Before its answer, it prints their number, and then a line for each: its key, its
//     start and its return in Unix milliseconds, and whether it has succeeded.
//
// A program answers each command with three numbers: how many of its calls have failed, how many of the kept locks are
// lost, and the fewest milliseconds that one of them has had left since the last answer. It checks that twice a second.
package starved
