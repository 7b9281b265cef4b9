// Package recipetest runs the recipes of docs/libraries/schedulers.md in their real schedulers.
//
// Each recipe runs as two instances, on one cluster of three nodes and one PostgreSQL server that all recipes share.
// The test disturbs several jobs in the same tick, because a tick takes a real minute. To run one recipe:
//
//	go test -tags e2e -v -run 'TestRecipes/gocron' ./internal/test/recipetest
//
// With -short, the test ends after that tick, and leaves out the outage of the whole cluster.
//
// # Add a recipe
//
// Write its section of docs/libraries/schedulers.md, its program, and a file LANGUAGE_e2e_test.go that calls register in init.
// Each block of source code in the section must be a part of the program, apart from indentation and empty lines.
//
// # What the program gets
//
//	TICKETING_...  the variables with which the library finds the cluster, without arguments
//	DATABASE_URL   postgres://postgres@HOST:PORT/postgres
//	JDBC_URL       jdbc:postgresql://HOST:PORT/postgres?user=postgres
//	JOBS           the keys of its jobs, with commas between them; at most three, of a-z, 0-9 and "-"
//	INSTANCE       a name that no other instance of any recipe has, of the same characters
//	GATES          a directory of this instance
//	TZ             UTC
//
// The table ticketing_fences exists, and so does this one. It has no unique key, so that a second write shows:
//
//	CREATE TABLE ticks (job text, tick bigint, instance text)
//
// # What the program does
//
// It gives each key to its scheduler as the recipe says, with the schedule "* * * * *" and the default lease. Operators
// must be able to stop the work. Then it prints "ready", and runs until it is killed. A program whose first call is
// slow, as in a JVM, does the work once before that, with the key $INSTANCE: the disturbances need most of their tick.
//
// Each instance calls for each of its jobs at each tick, and the jobs run at the same time. So a task queue needs a queue
// for each instance, and a worker for each job. The test freezes and kills an instance together with its descendants.
//
// The work of a job has these steps. TICK is the lock's tick in Unix seconds.
//
//  1. Print "started KEY TICK".
//  2. While the file $GATES/KEY.TICK exists: if the lock is stopped or lost, fail; otherwise sleep for 100 ms.
//     Don't ask the lock once the file is gone, so that a holder that was frozen reaches the fence.
//  3. In one transaction, pass the fence, insert (KEY, TICK, INSTANCE) into ticks, and commit.
//  4. Print "ended KEY TICK", also after an error in step 2 or 3. Leave that error to the library.
//
// A recipe with an event loop has a further rule in step 2. While the file $GATES/block exists, it blocks the loop, without
// using the processor.
//
// Print whole lines to standard output, without a buffer. Other lines are ignored. The library's log must reach standard
// output or standard error, and name the job's key when it reports a stop, a loss or an outage.
package recipetest
