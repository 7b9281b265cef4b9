// Package diagnosis decides what is wrong with a server now, and says it in words. HealthOf and AttentionOf are each a
// function of one value, which admin/api collects. They read no clock and change nothing.
package diagnosis
