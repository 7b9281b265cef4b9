// Package causes tests that all views give the true cause of a wait. Clients log their own waits and holds on a real
// cluster, and each view is compared with that log. All tests need the tag e2e.
package causes
