// Package grouping defines the pattern of a key, the program of a client, and what a "*" in a search matches. Every view uses it, so
// that a name which one of them prints means the same in all others. See DESIGN.md.
package grouping
