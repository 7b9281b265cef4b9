// Package mistakes has the tests in which an operator makes an ordinary mistake with real processes, such as switching
// on a forgotten node. None may give a key a second holder. All tests need the tag e2e.
package mistakes
