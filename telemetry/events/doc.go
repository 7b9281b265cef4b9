// Package events turns what happens to locks into events, and passes them to the history and to the consoles that are watching
// live. Start reading at Recorder.
//
// core/service calls the Recorder while holding its mutex. To avoid delaying clients, the Recorder only copies the event during
// that call, and does the remaining work in its own goroutine.
package events
