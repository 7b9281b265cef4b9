//go:build !linux

package main

// tempEnv leaves temporary files where they are.
func tempEnv(string) []string { return nil }
