// Package fencesql has the SQL of all libraries' fences. Its test writes their constants: see README.md.
package fencesql
