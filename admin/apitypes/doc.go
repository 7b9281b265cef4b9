// Package apitypes has the JSON types of the admin API, with their constants and limits. The server, the commands and
// the notifications share them, so it imports none of those. admin/api/openapi.yaml describes the same JSON.
//
// 64-bit numbers are strings, because JavaScript numbers are exact only up to 2^53.
package apitypes
