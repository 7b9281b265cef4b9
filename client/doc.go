// Package client is the Go client library for Ticketing, a lock server with leases and fencing tokens.
//
// Create one [Broker] per process and share it. [Broker.Hold] runs a function while it holds one or more locks:
//
//	broker, err := client.Connect("127.0.0.1:5225")
//	if err != nil { ... }
//	defer broker.Close()
//	err = broker.Hold(ctx, []string{"nightly-report"}, client.HoldOptions{},
//		func(ctx context.Context, locks []*client.Ticket) error {
//			return report(ctx, locks[0].Token())
//		})
//
// Hold waits for the lock, and renews its lease (the lock's time limit) until the function returns. It retries after
// server restarts and leader elections. If this process dies, the lease expires and another client gets the lock.
//
// With [HoldOptions], you can also run a scheduled job on only one of several hosts, or let several clients share a
// lock. [Broker.Job] wraps such a job for a scheduler, [Broker.Elect] elects a leader, and [Broker.Observe] watches who
// holds a lock.
//
// If your code acquires and releases a lock in separate calls, use [Broker.Lock]. It returns a [Handle], which renews
// the lease in the same way.
//
// # Fencing
//
// A lock alone can't protect data. A holder can freeze, lose its lease, and then continue to write although another
// client has the lock. To prevent this, pass the fencing token ([Ticket.Token]) with every write, and let the storage
// reject a fencing token that is smaller than the last one it accepted. Package fence does this for SQL databases.
//
// Fencing needs a cluster, or a single server with a data directory, because otherwise fencing tokens may decrease when
// the server restarts. [Ticket.Domain] shows which kind of server granted a lock.
//
// # Single attempts
//
// [Broker.Acquire] tries to acquire a lock once, with a deadline. Use it if you want to handle failures yourself. It
// returns a [Ticket], which holds the lock until it is released or its lease expires. Nothing extends that lease
// unless you call [Ticket.Renew].
//
//	ticket, err := broker.Acquire(ctx, "order-42", 5*time.Second, client.DefaultLease, 10*time.Second)
//	if err != nil { ... }
//	defer ticket.Close()
//	// the critical section, until ticket.Context() ends
//
// The errors of Acquire say what happened to the lock:
//
//	not acquired          ErrHeld, ErrTimeout, ErrBusy, ErrCancelled, ErrClosed,
//	                      ErrAuthFailed, ErrDenied, ErrOverQuota, and those for invalid arguments
//	being released        ErrInsufficientLease, if less than minWork of the lease was left
//	may stay locked       ErrIndeterminate: don't enter the critical section. The key is
//	                      free again when the lease expires, at the latest
//
// # Addresses
//
// Never put several single servers behind one DNS name or load balancer. They don't share their locks, so two clients
// could hold the same lock, and the client can't detect this. For a cluster, list the address of each node, or that of
// a load balancer.
//
// If the addresses lead to two different clusters, both could grant the same lock, so acquires fail with ErrConfig.
// Because the nodes of one cluster can disagree briefly during a restore, a broker that has already used a cluster
// first waits up to 20 seconds for them to agree.
//
// When its cluster is restored from a backup or moves to new addresses, the broker continues with it at once. It
// switches to a different cluster only after that cluster has been the only one to serve for 250 seconds, which is the
// longest lease.
//
// # Tracing
//
// The client records an OpenTelemetry span for each acquire (client.acquire) and release (client.release), as a child
// of the span in the context. It uses [Config.TracerProvider], or else OpenTelemetry's global provider. Without a
// provider, tracing doesn't allocate any memory. Child spans show where the time went:
//
//	place   waiting because Config.MaxPending requests were pending
//	dial    waiting for a connection to a serving node
//	queue   waiting to be written to the connection
//	write   writing the request
//	reply   waiting for the answer, including the wait for the lock
//
// After retries, the child spans describe the last attempt, and the attribute ticketing.attempts has the number of
// attempts. A span's status is set to error if the result is unknown or no server was available. A busy server and a
// timeout are normal results, not errors.
//
// The server's span is a child of the client's. A release whose context has no span continues the trace of its acquire.
//
// # More
//
// docs/libraries/libraries.md describes the behavior that all client libraries share, and docs/internals/PROTOCOL.md the protocol.
// DESIGN.md in this directory explains the design.
package client
