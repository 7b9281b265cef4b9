// Package checks tests the Compose and Kubernetes files of package deploy with the official libraries, and
// compares schedules with those of Kubernetes. It is a separate module, so that the product doesn't depend on them.
package checks
