package wire

import (
	"bytes"
	"encoding/binary"
)

// Lengths of the headers in bytes. A decoder skips the header before it searches for the
// newline.
const (
	acquireHeader = 1 + 1 + 8 // wait, lease, owner
	renewHeader   = 1 + 8     // lease, token
	tokenHeader   = 8
	ownerHeader   = 8
	grantHeader   = 8 + 8 // token, owner
	noOp          = -1    // the byte is not an op
)

func requestHeader(op Op) int {
	switch op {
	case OpAcquire:
		return acquireHeader
	case OpRelease:
		return tokenHeader
	case OpRenew:
		return renewHeader
	case OpCancel:
		return ownerHeader
	case OpIdentify:
		return 0
	}
	return noOp
}

func replyHeader(op Op) int {
	switch op {
	case OpAcquire:
		return grantHeader
	case OpTimeout, OpBusy:
		return ownerHeader
	case OpRelease, OpRenew, OpNotCurrent:
		return tokenHeader
	case OpMoved, OpLeader, OpError:
		return 0
	}
	return noOp
}

// framer splits a stream of bytes into frames. It copies only an incomplete frame, which
// has at most MaxFrame bytes. Otherwise it uses the caller's buffer.
type framer struct {
	data []byte // input that is not decoded yet; in the caller's buffer
	err  error  // the first error; nothing is decoded after it
	n    int    // length of the incomplete frame in part
	part [MaxFrame]byte

	body    *body // the last extended frame; nil while the extension is off
	maxBody int
	maxLong int    // the same for OpLong; 0 where that is not allowed
	long    []byte // an incomplete extended frame, which may not fit into part
}

// feed provides the next input. It is dropped after an error.
func (f *framer) feed(data []byte) {
	if f.err == nil {
		f.data = data
	}
}

// next returns the next frame without its newline. The result has length 0 for an empty
// frame, and is valid until the next call of next or feed. It returns false if more input
// is needed or after an error.
func (f *framer) next(header func(Op) int) ([]byte, bool) {
	if f.err != nil {
		return nil, false
	}
	if f.n > 0 {
		return f.resume(header)
	}
	if f.body != nil && f.atExtended() {
		return f.nextExtended()
	}
	frame, used, err := cut(f.data, header)
	if err != nil {
		f.fail(err)
		return nil, false
	}
	if used == 0 {
		f.n = copy(f.part[:], f.data)
		f.data = nil
		return nil, false
	}
	f.data = f.data[used:]
	return frame, true
}

// atExtended reports whether the input starts or continues an extended frame.
func (f *framer) atExtended() bool {
	return len(f.long) > 0 || len(f.data) > 0 && f.limit(f.data[0]) > 0
}

// limit returns the longest body of a frame that starts with this byte, or 0 if that starts no extended frame.
func (f *framer) limit(first byte) int {
	switch Op(first) {
	case OpExtended:
		return f.maxBody
	case OpLong:
		return f.maxLong
	}
	return 0
}

// nextExtended returns a frame whose header has its length.
func (f *framer) nextExtended() ([]byte, bool) {
	data, before := f.data, len(f.long)
	if before > 0 {
		f.long = append(f.long, data[:min(len(data), extendedHeader+f.limit(f.long[0])+1-before)]...)
		data = f.long
	}
	limit := f.limit(data[0])
	size := limit
	if len(data) >= extendedHeader {
		size = int(binary.BigEndian.Uint16(data[1:]))
	}
	switch end := extendedHeader + size; {
	case size > limit:
		f.fail(LineTooLong)
	case size < bodyHeader || len(data) > end && data[end] != '\n':
		f.fail(BadRequest)
	case len(data) <= end:
		f.long, f.data = append(f.long[:0], data...), nil
	default:
		f.long, f.data = nil, f.data[end+1-before:]
		return data[:end], true
	}
	return nil, false
}

func (f *framer) partial() bool { return f.n > 0 || len(f.long) > 0 }

// resume continues the incomplete frame in part.
func (f *framer) resume(header func(Op) int) ([]byte, bool) {
	var joined [MaxFrame + 1]byte
	n := copy(joined[:], f.part[:f.n])
	n += copy(joined[n:], f.data)
	frame, used, err := cut(joined[:n], header)
	if err != nil {
		f.fail(err)
		return nil, false
	}
	if used == 0 {
		f.n = copy(f.part[:], joined[:n])
		f.data = nil
		return nil, false
	}
	f.data = f.data[used-f.n:]
	f.n = 0
	return f.part[:copy(f.part[:], frame)], true
}

// fail stores the error and drops the reference to the caller's buffer. The connection may
// stay open for a while after an error, and its buffer may be reused before it is closed.
func (f *framer) fail(err error) {
	f.err = err
	f.data = nil
}

// cut returns the first frame of data and its length with the newline. The length is 0 if
// the frame is incomplete.
func cut(data []byte, header func(Op) int) (frame []byte, used int, err error) {
	if len(data) == 0 {
		return nil, 0, nil
	}
	if data[0] == '\n' {
		return nil, 1, nil
	}
	h := header(Op(data[0]))
	if h == noOp {
		return nil, 0, BadOp
	}
	text := 1 + h
	if len(data) <= text {
		return nil, 0, nil
	}
	// The newline may directly follow the longest frame.
	end := bytes.IndexByte(data[text:min(len(data), MaxFrame+1)], '\n')
	if end >= 0 {
		return data[:text+end], text + end + 1, nil
	}
	if len(data) > MaxFrame {
		return nil, 0, LineTooLong
	}
	return nil, 0, nil
}

// RequestDecoder splits the input of a session into requests. The input can arrive in
// pieces of any size. The zero value is ready for the first byte after the digest.
//
//	dec.Feed(buf[:n])
//	for req, ok := dec.Next(); ok; req, ok = dec.Next() {
//		...
//	}
//	if err := dec.Err(); err != nil { ... }
type RequestDecoder struct {
	f   framer
	key string // of the last request; most clients use a key at least twice in a row
}

// Feed provides the next input. Call it only after Next has returned false. The decoder
// uses data until Next returns false again, and keeps no reference to it.
func (d *RequestDecoder) Feed(data []byte) { d.f.feed(data) }

// Next returns the next complete request and skips empty frames. It returns false if more
// input is needed, or after an error (see Err). It allocates only the key, if that differs from
// the last one.
func (d *RequestDecoder) Next() (Request, bool) {
	for {
		frame, ok := d.f.next(requestHeader)
		if !ok {
			return Request{}, false
		}
		if len(frame) == 0 {
			continue
		}
		if op := Op(frame[0]); op == OpExtended || op == OpLong {
			return d.f.body.request(frame), true
		}
		req, err := parseRequest(frame, d.key)
		if err != nil {
			d.f.fail(err)
			return Request{}, false
		}
		if req.Op != OpIdentify {
			d.key = req.Key
		}
		return req, true
	}
}

// Err returns the first error, which is a Reason, or nil. After an error, the decoder
// returns no more requests.
func (d *RequestDecoder) Err() error { return d.f.err }

// Partial reports whether the decoder has an incomplete frame. If the stream ends now, that
// is a BadRequest. FrameTimeout applies while it is true.
func (d *RequestDecoder) Partial() bool { return d.f.partial() }

// Extend makes the decoder accept extended frames. A server calls it after Hello.
func (d *RequestDecoder) Extend() {
	d.f.body, d.f.maxBody, d.f.maxLong = new(body), MaxBody, MaxReleaseBody
}

// parseRequest checks the fields in the order that the protocol defines: lease, key. lastKey is a
// valid key or empty.
func parseRequest(frame []byte, lastKey string) (Request, error) {
	req := Request{Op: Op(frame[0])}
	header := frame[1 : 1+requestHeader(req.Op)]
	switch req.Op {
	case OpAcquire:
		req.Wait, req.Lease = header[0], header[1]
		req.Owner = binary.BigEndian.Uint64(header[2:])
	case OpRelease:
		req.Token = binary.BigEndian.Uint64(header)
	case OpRenew:
		req.Lease = header[0]
		req.Token = binary.BigEndian.Uint64(header[1:])
	case OpCancel:
		req.Owner = binary.BigEndian.Uint64(header)
	}
	if (req.Op == OpAcquire || req.Op == OpRenew) && (req.Lease < MinLease || req.Lease > MaxLease) {
		return Request{}, BadLease
	}
	text := frame[1+len(header):]
	if len(text) > 0 && string(text) == lastKey {
		req.Key = lastKey
		return req, nil
	}
	valid := ValidKey
	if req.Op == OpIdentify {
		valid = ValidName
	}
	req.Key = string(text)
	if !valid(req.Key) {
		return Request{}, BadKey
	}
	return req, nil
}

// ReplyDecoder splits the input of a session into replies. Use it like a RequestDecoder.
// The zero value is ready for the first byte after the challenge, which begins the ready
// frame.
type ReplyDecoder struct{ f framer }

// Feed provides the next input. Call it only after Next has returned false. The decoder
// uses data until Next returns false again, and keeps no reference to it.
func (d *ReplyDecoder) Feed(data []byte) { d.f.feed(data) }

// Next returns the next complete reply. An empty frame is a reply with OpEmpty. It returns
// false if more input is needed, or after an error (see Err). It allocates only the text.
func (d *ReplyDecoder) Next() (Reply, bool) {
	frame, ok := d.f.next(replyHeader)
	if !ok {
		return Reply{}, false
	}
	reply, err := d.parse(frame)
	if err != nil {
		d.f.fail(err)
		return Reply{}, false
	}
	return reply, true
}

// Err returns the first error, which is a Reason, or nil. An error means that the server
// violated the protocol. The result of all unanswered requests is unknown then.
func (d *ReplyDecoder) Err() error { return d.f.err }

// Partial reports whether the decoder has an incomplete frame.
func (d *ReplyDecoder) Partial() bool { return d.f.partial() }

// Extend makes the decoder accept extended frames. A client calls it if it sends Hello.
func (d *ReplyDecoder) Extend() { d.f.body, d.f.maxBody = new(body), MaxReplyBody }

func (d *ReplyDecoder) parse(frame []byte) (Reply, error) {
	if len(frame) == 0 {
		return Reply{Op: OpEmpty}, nil
	}
	r := Reply{Op: Op(frame[0])}
	if r.Op == OpExtended {
		return d.f.body.reply(frame)
	}
	text := frame[1+replyHeader(r.Op):]
	switch r.Op {
	case OpAcquire:
		r.Token = binary.BigEndian.Uint64(frame[1:])
		r.Owner = binary.BigEndian.Uint64(frame[9:])
	case OpTimeout, OpBusy:
		r.Owner = binary.BigEndian.Uint64(frame[1:])
	case OpRelease, OpRenew, OpNotCurrent:
		r.Token = binary.BigEndian.Uint64(frame[1:])
	default:
		if len(text) == 0 {
			return Reply{}, BadText
		}
		r.Text = string(text)
		return r, nil
	}
	// Token 0 is never granted, so it can't be released or renewed either.
	if r.Token == 0 && (r.Op == OpAcquire || r.Op == OpRelease || r.Op == OpRenew) {
		return Reply{}, BadToken
	}
	r.Text = string(text)
	if !ValidKey(r.Text) {
		return Reply{}, BadKey
	}
	return r, nil
}
