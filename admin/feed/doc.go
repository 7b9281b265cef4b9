// Package feed keeps the web console up to date. It sends each browser the locks that it is showing, and live events, over a
// WebSocket. Start reading at Hub. In this package, a "console" is one such connection, and its "window" is the set of locks that
// it shows.
//
// The server never waits for a slow browser. That browser skips the intermediate states instead, and its next frame has the
// current state. Each frame is a JSON object of one of these types:
//
//	hello    the feed's epoch, this node and the leader, and the current time for the rows
//	snapshot all rows of the window, in parts
//	delta    new and changed rows, and keys that left the window
//	event    a live event
//	dropped  how many events were skipped, and when
//	stats    statistics of the server, once a second
//	resync   the missed changes are unknown, so a snapshot follows
//	bye      why the feed ends
//
// The event frames of an interval are sent together in a JSON array, which saves the server and the browser most of the
// work for a busy key.
//
// Each snapshot and delta has a sequence number that is one higher than the last. A browser that reconnects sends the epoch from
// its hello frame and the last number that it saw. It then receives only what it missed, or a new snapshot.
package feed
