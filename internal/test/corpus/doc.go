// Package corpus scores the list of problems. It plays workloads with known causes in fake time, through the server's
// real recording code, and compares the answer of GET /problems with what the clients have measured. README.md explains
// how to run it and what its figures mean. All its code is in test files, because fake time needs a test.
package corpus
