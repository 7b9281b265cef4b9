package httpapi

import (
	"bytes"
	"context"
	"net"
	"net/http"
	"strconv"
	"time"
)

// response is the http.ResponseWriter of a fastConn. Each answer needs one call of WriteHeader, and then one of Write.
type response struct {
	stream  net.Conn
	closing context.Context // see Server.closing
	header  http.Header
	status  int
	out     bytes.Buffer
	last    bool // no further request may be answered
}

func (r *response) Header() http.Header { return r.header }

func (r *response) WriteHeader(status int) { r.status = status }

// SetWriteDeadline is for http.ResponseController. The deadline ends with the answer.
func (r *response) SetWriteDeadline(t time.Time) error { return r.stream.SetWriteDeadline(t) }

// Write sends the answer with its whole body, and prepares for the next one.
func (r *response) Write(body []byte) (int, error) {
	if r.closing.Err() != nil {
		r.header.Set("Connection", "close")
	}
	r.encode(body)
	_, err := r.stream.Write(r.out.Bytes())
	r.stream.SetWriteDeadline(time.Time{})
	r.last = err != nil || r.header.Get("Connection") == "close"

	clear(r.header)
	r.out.Reset()
	if r.out.Cap() > fastBuffer { // an idle connection doesn't keep the memory of a long answer
		r.out = bytes.Buffer{}
	}
	if err != nil {
		return 0, err
	}
	return len(body), nil
}

func (r *response) encode(body []byte) {
	out := &r.out
	out.WriteString("HTTP/1.1 ")
	out.Write(strconv.AppendInt(out.AvailableBuffer(), int64(r.status), 10))
	out.WriteByte(' ')
	out.WriteString(http.StatusText(r.status))
	out.WriteString(lineEnd)
	r.header.Write(out)
	out.WriteString("Date: ")
	out.Write(time.Now().UTC().AppendFormat(out.AvailableBuffer(), http.TimeFormat))
	out.WriteString(lineEnd + "Content-Length: ")
	out.Write(strconv.AppendInt(out.AvailableBuffer(), int64(len(body)), 10))
	out.WriteString(lineEnd + lineEnd)
	out.Write(body)
}
