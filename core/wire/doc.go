// Package wire encodes and decodes the Ticketing wire protocol, and defines its limits. It
// does no I/O and reads no clock. Start reading at Request, Reply and their decoders.
//
// A session on a TCP or TLS connection (docs/internals/PROTOCOL.md, sections 1 and 2):
//
//	server                                  client
//	  | -- "SHA-256 <nonce>\n" ----------->  |   challenge
//	  | <- "<digest>\n" -------------------  |   Digest(token, nonce)
//	  | -- "\n" or "L<addr>\n" ----------->  |   the ready frame
//	  | <- A wait lease owner key "\n" ----  |   acquire
//	  | -- A token owner key "\n" -------->  |   granted; or T, B
//	  | <- R token key "\n" ---------------  |   release
//	  | -- R token key "\n" -------------->  |   released; or N
//	  | <- K lease token key "\n" ---------  |   renew
//	  | -- K token key "\n" -------------->  |   renewed; or N
//	  | <- C owner key "\n" ---------------  |   cancel: the acquire is answered with T
//	  | <- I name "\n" --------------------  |   identify: no reply
//	  | -- L, M, E ----------------------->  |   at any time
//
// All integers are big-endian. A header may contain the byte 0x0A. So a decoder first skips
// the header by its length, and only then searches for the newline.
package wire
