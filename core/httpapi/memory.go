package httpapi

import (
	"errors"
	"io"
	"sync/atomic"

	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// batchMemory is how many bytes the large batches of one operation may use together on a node. Without it, each
	// connection could use more than a megabyte.
	batchMemory = 64 << 20
	// freeMemory is how many bytes of an account don't count. So only a large batch is ever refused.
	freeMemory = maxReleaseBody
	// entryMemory is about how many bytes an entry needs for its state and its result.
	entryMemory = 256
	// answerMemory is how many more an acquire needs, because the service's answer has wire.Fields of its own.
	answerMemory = 1024
)

var (
	errNoMemory = errors.New("the memory for batches is used up")
	// noMemory isn't "busy", because a client must not wait for memory while smaller requests would work.
	noMemory = problem{
		Code: codeTooLarge, Message: "other batches have used up this node's memory for them: send these locks in smaller requests",
	}
)

// memoryPool counts bytes towards batchMemory.
type memoryPool struct{ used atomic.Int64 }

// account counts the bytes of one step of a request: reading it, or getting its results.
type account struct {
	pool  *memoryPool
	bytes int
}

// openAccount returns an empty account for a request. The caller must close it. An operation without batches has no pool,
// because its bodies are shorter than freeMemory.
func (s *Server) openAccount(op wire.Op) account {
	l := s.lanes[op]
	if l == nil {
		return account{}
	}
	return account{pool: &l.memory}
}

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

// close empties the account. It may be the zero account.
func (a *account) close() {
	if counted := a.counted(); counted > 0 {
		a.pool.used.Add(-counted)
	}
	a.bytes = 0
}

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
func (t *task) batchSize() int {
	each := entryMemory
	if t.request.op == wire.OpAcquire {
		each += answerMemory
	}
	return len(t.Body) + each*len(t.request.locks)
}
