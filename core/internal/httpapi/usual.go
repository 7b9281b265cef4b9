package httpapi

import (
	"net/http"
	"net/textproto"
	"strconv"
	"strings"
)

// A usual request is one in the narrow form that libraries send, which has only one reading:
//
//   - It is a POST or GET in HTTP/1.1, and its path has only letters, digits and slashes.
//   - Each line ends with CR LF, and has only printable ASCII.
//   - It has a Host, no header twice, and no header that changes how HTTP works, except Content-Length.
//
// Invariant: package http accepts each usual request, and reads it in the same way. This file rejects nothing: all other
// requests go to package http.

const (
	lineEnd = "\r\n"
	// maxUsualHeaders is the most headers of a usual request.
	maxUsualHeaders = 32
)

// usualRequest is a request whose memory is used again for the next one. Its URL and Header must not be nil.
type usualRequest struct {
	*http.Request
	values [maxUsualHeaders]string // of Header
}

// parse fills in the request from its head, which is without the empty line. It returns false if that is not usual.
func (r *usualRequest) parse(head string) bool {
	first, headers, _ := strings.Cut(head, lineEnd)
	if !r.parseFirstLine(first) {
		return false
	}

	clear(r.Header)
	r.ContentLength = 0
	for line := range strings.SplitSeq(headers, lineEnd) {
		added := r.addHeader(line)
		if !added {
			return false
		}
	}
	r.Host = r.Header.Get("Host")
	delete(r.Header, "Host")
	return isWord(r.Host, ".-_:[]")
}

func (r *usualRequest) parseFirstLine(line string) bool {
	line, isVersion := strings.CutSuffix(line, " HTTP/1.1")
	r.Method, r.URL.Path, _ = strings.Cut(line, " ")
	isMethod := r.Method == http.MethodPost || r.Method == http.MethodGet
	isPath := strings.HasPrefix(r.URL.Path, "/v1/") && isWord(r.URL.Path, "/")
	return isVersion && isMethod && isPath
}

func (r *usualRequest) addHeader(line string) bool {
	name, value, hasColon := strings.Cut(line, ":")
	isHeader := hasColon && isWord(name, "-") && isPrintable(value)
	if !isHeader {
		return false
	}
	name, value = textproto.CanonicalMIMEHeaderKey(name), strings.Trim(value, " ")
	n := len(r.Header)
	if n == maxUsualHeaders || r.Header[name] != nil {
		return false
	}
	r.values[n] = value
	r.Header[name] = r.values[n : n+1 : n+1]

	switch name {
	case "Content-Length":
		length, err := strconv.ParseUint(value, 10, 16)
		r.ContentLength = int64(length)
		return err == nil
	case "Connection":
		return strings.EqualFold(value, "keep-alive")
	case "Transfer-Encoding", "Trailer", "Expect", "Upgrade", "Pragma":
		return false
	}
	return true
}

// isWord reports whether s is not empty, and has only ASCII letters, digits and the given signs.
func isWord(s, signs string) bool {
	for _, c := range []byte(s) {
		isAlphanumeric := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if !isAlphanumeric && strings.IndexByte(signs, c) < 0 {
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
