// Package nodetest tests the Node library in clients/node. Its tests need the build tag e2e.
package nodetest
