package httpapi

import (
	"errors"
	"io"
	"sync/atomic"
)

const (
	// batchMemory is how many bytes the large batches of a node may use together. Without it, each connection could use
	// more than a megabyte.
	batchMemory = 64 << 20
	// freeMemory is how many bytes of an account don't count. So only a large batch is ever refused.
	freeMemory = maxReleaseBody
	// entryMemory is about how many bytes an entry needs for its state and its result.
	entryMemory = 256
)

var (
	errNoMemory = errors.New("the memory for batches is used up")
	// noMemory isn't "busy", because a client must not wait for memory while single renewals would work.
	noMemory = problem{
		Code: codeTooLarge, Message: "other batches have used up this node's memory for them: renew these locks singly",
	}
)

// memoryPool counts bytes towards batchMemory.
type memoryPool struct{ used atomic.Int64 }

// account counts the bytes of one step of a request: reading it, or getting its results.
type account struct {
	pool  *memoryPool
	bytes int
}

// open returns an empty account. The caller must close it.
func (p *memoryPool) open() *account { return &account{pool: p} }

// counted returns the bytes that count in the pool.
func (a *account) counted() int64 { return int64(max(a.bytes-freeMemory, 0)) }

// add counts more bytes. If it returns false, the caller must give up the request.
func (a *account) add(bytes int) (hasRoom bool) {
	before := a.counted()
	a.bytes += bytes
	more := a.counted() - before
	if more == 0 {
		return true
	}
	used := a.pool.used.Add(more)
	return used <= batchMemory
}

func (a *account) close() { a.pool.used.Add(-a.counted()) }

// readAll reads a body, or fails with errNoMemory. Bytes count as they arrive, so announcing a long body
// reserves nothing.
func (a *account) readAll(body io.Reader) ([]byte, error) { return io.ReadAll(countedReader{body, a}) }

type countedReader struct {
	io.Reader
	account *account
}

func (r countedReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	hasRoom := r.account.add(n)
	if !hasRoom {
		return n, errNoMemory
	}
	return n, err
}

// batchSize returns about how many bytes a batch needs besides its body: the parser's copy, and the entries.
func (t *task) batchSize() int { return len(t.Body) + entryMemory*len(t.request.locks) }
