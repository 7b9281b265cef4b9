// Package requests counts every lock request by key pattern and client, and finds what has changed. Start reading at Store, and
// see DESIGN.md for the reasons.
package requests
