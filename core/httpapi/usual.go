package httpapi

import (
	"net/http"
	"strconv"
	"strings"
)

// A usual request is one in the narrow form that libraries send, which has only one reading:
//
//   - It is a POST or GET in HTTP/1.1, and its path has only letters, digits and slashes.
//   - Each line ends with CR LF, and has only printable ASCII.
//   - It has one Host, and no header that changes how HTTP works, except one Content-Length.
//
// Invariant: package http accepts each usual request, and reads it in the same way. This file rejects nothing: all other
// requests go to package http.

const (
	lineEnd = "\r\n"
	// maxUsualHeaders is the most headers of a usual request.
	maxUsualHeaders = 32
	// lengthBits is the most bits of a Content-Length. That is enough for maxBatchBody, and far from an overflow.
	lengthBits = 24
)

// usualRequest is the head of a usual request, with the length of its body.
type usualRequest struct {
	head
	length    int
	hasLength bool
}

// parse fills in the request from its head, which is without the empty line. It returns false if that is not usual.
func (r *usualRequest) parse(text string) bool {
	*r = usualRequest{}
	first, rest, hasMore := strings.Cut(text, lineEnd)
	isUsual := r.parseFirstLine(first)
	for count := 1; isUsual && hasMore; count++ {
		var line string
		line, rest, hasMore = strings.Cut(rest, lineEnd)
		isUsual = r.addHeader(line) && count <= maxUsualHeaders
	}
	return isUsual && r.host != ""
}

func (r *usualRequest) parseFirstLine(line string) bool {
	line, isVersion := strings.CutSuffix(line, " HTTP/1.1")
	r.method, r.path, _ = strings.Cut(line, " ")
	isMethod := r.method == http.MethodPost || r.method == http.MethodGet
	isPath := strings.HasPrefix(r.path, "/v1/") && pathBytes.isWord(r.path)
	return isVersion && isMethod && isPath
}

func (r *usualRequest) addHeader(line string) bool {
	name, value, hasColon := strings.Cut(line, ":")
	isHeader := hasColon && nameBytes.isWord(name) && isPrintable(value)
	if !isHeader {
		return false
	}
	value = strings.TrimSpace(value)

	switch {
	case isName(name, "Host"):
		isFirst := r.host == ""
		r.host = value
		return isFirst && hostBytes.isWord(value)
	case isName(name, "Content-Length"):
		length, err := strconv.ParseUint(value, 10, lengthBits)
		isFirst := !r.hasLength
		r.length, r.hasLength = int(length), true
		return isFirst && err == nil
	case isName(name, "Connection"):
		return strings.EqualFold(value, "keep-alive")
	case isName(name, "Transfer-Encoding"), isName(name, "Trailer"), isName(name, "Expect"), isName(name, "Upgrade"):
		return false
	}
	r.add(name, value)
	return true
}

// alphabet is a set of bytes.
type alphabet [256]bool

var pathBytes, nameBytes, hostBytes = alphanumericAnd("/"), alphanumericAnd("-"), alphanumericAnd(".-_:[]")

// alphanumericAnd returns the ASCII letters and digits, and the given signs.
func alphanumericAnd(signs string) *alphabet {
	a := new(alphabet)
	for _, c := range []byte("0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" + signs) {
		a[c] = true
	}
	return a
}

// isWord reports whether s is not empty, and has only bytes of the alphabet.
func (a *alphabet) isWord(s string) bool {
	for _, c := range []byte(s) {
		if !a[c] {
			return false
		}
	}
	return s != ""
}

func isPrintable(s string) bool {
	for _, c := range []byte(s) {
		if c < ' ' || c > '~' {
			return false
		}
	}
	return true
}
