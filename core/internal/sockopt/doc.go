// Package sockopt has the socket options that package net lacks. See UserTimeout and PeerClosed.
package sockopt
