package httpapi

import (
	"bufio"
	"net/http"
	"strings"
	"testing"
)

const usualHead = "POST /v1/acquire HTTP/1.1\r\nHost: localhost"

// usualHeads are like those of the libraries and curl.
var usualHeads = []string{
	usualHead + "\r\nContent-Type: application/json\r\nContent-Length: 12\r\nAuthorization: Bearer a+b/c=",
	"POST /v1/release HTTP/1.1\r\ncontent-length:2\r\nhost:  [::1]:5227 \r\nConnection: Keep-Alive\r\nAccept: */*\r\nEmpty:",
	usualHead + "\r\nTracestate: a=1\r\ntracestate: b=2\r\nAuthorization: a\r\nAUTHORIZATION: b\r\nPragma: no-cache",
	"GET /v1/ready HTTP/1.1\r\nHost: locks-1.example.com",
}

var unusualHeads = []string{
	"POST /v1/acquire HTTP/1.1",
	"POST /v1/acquire HTTP/1.0\r\nHost: a",
	"HEAD /v1/ready HTTP/1.1\r\nHost: a",
	"POST /v1/%61cquire HTTP/1.1\r\nHost: a",
	"POST /v1/acquire?a HTTP/1.1\r\nHost: a",
	"POST http://b/v1/acquire HTTP/1.1\r\nHost: a",
	"POST /v1/acquire HTTP/1.1\r\nHost: a b",
	usualHead + "\r\nHost: b",
	usualHead + "\nContent-Length: 1",
	usualHead + "\rContent-Length: 1",
	usualHead + "\r\n Content-Length: 1",
	usualHead + "\r\nContent-Length : 1",
	usualHead + "\r\nContent-Length:\t1",
	usualHead + "\r\nContent-Length: +1",
	usualHead + "\r\nContent-Length: 1, 1",
	usualHead + "\r\nContent-Length:",
	usualHead + "\r\nContent-Length: 18446744073709551617",
	usualHead + "\r\nContent-Length: 1\r\ncontent-length: 2",
	usualHead + "\r\nContent-Length: 1\r\ntransfer-encoding: chunked",
	usualHead + "\r\nExpect: 100-continue",
	usualHead + "\r\nConnection: close",
	usualHead + "\r\nName: \x00",
	usualHead + "\r\nName",
}

func TestOnlyRequestsWithOneReadingAreUsual(t *testing.T) {
	r := new(usualRequest)
	for _, head := range usualHeads {
		if !r.parse(head) {
			t.Errorf("%q is not usual", head)
		}
	}
	tooMany := usualHead
	for n := range maxUsualHeaders {
		tooMany += "\r\nA" + strings.Repeat("a", n) + ": b"
	}
	for _, head := range append(unusualHeads, tooMany) {
		if r.parse(head) {
			t.Errorf("%q is usual", head)
		}
	}
}

func FuzzUsualRequestIsReadLikePackageHTTPDoes(f *testing.F) {
	for _, head := range append(unusualHeads, usualHeads...) {
		f.Add(head)
	}
	f.Fuzz(func(t *testing.T, head string) {
		got := new(usualRequest)
		got.parse(usualHeads[0]) // nothing of it may remain
		if !got.parse(head) {
			return
		}
		in := bufio.NewReader(strings.NewReader(head + "\r\n\r\n"))
		want, err := http.ReadRequest(in)
		if err != nil || in.Buffered() > 0 {
			t.Fatalf("package http leaves %d bytes, with the error %v", in.Buffered(), err)
		}
		sameBody := int64(got.length) == want.ContentLength && want.TransferEncoding == nil
		if got.head != *headOf(want) || !sameBody || want.Close {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}
