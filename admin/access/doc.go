// Package access authenticates the requests to the admin server and checks their roles. It manages
// credentials, the grants of an identity provider and browser sessions, and rejects requests from other websites.
// Start with Access.
package access
