// Package diagnosis decides what is wrong with a server, and says it in words. HealthOf, AttentionOf and ReviewOf are each a function
// of one value, which admin/api collects, and ProblemsOf joins their results. They read no clock and change nothing.
package diagnosis
