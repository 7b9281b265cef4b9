// Package diagnosis finds what is wrong with a server now. Its findings are a function of a Server or a Present, which
// admin/api collects. It reads no clock and changes nothing. Package finding has the words and the effects.
package diagnosis
