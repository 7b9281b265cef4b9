package store

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/types"
	"go.etcd.io/bbolt"
)

// The keys under which raft stores its term and its vote.
const (
	termKey      = "CurrentTerm"
	voteTermKey  = "LastVoteTerm"
	candidateKey = "LastVoteCand"
)

// Stable is raft's stable store, which holds the term and the vote.
type Stable struct {
	raft.StableStore
	meta *metadata
}

// SetVote stores the current term and a vote in that term, in one transaction.
func (s Stable) SetVote(term uint64, candidate []byte) error {
	number := le.AppendUint64(nil, term)
	vote := map[string][]byte{termKey: number, voteTermKey: number, candidateKey: slices.Clone(candidate)}
	return s.meta.set(metadb.StableBucket, vote)
}

// metadata is raft-wal's database with the list of segments, the term and the vote. It answers reads from
// memory, and verifies the file before each write. It uses bbolt directly, because raft-wal can store only one
// value in a transaction.
type metadata struct {
	path   string
	place  *Place
	mark   *markFile
	marked bool // when it was opened, the mark described it: no older version has used the log since

	mu      sync.Mutex
	bolt    *bbolt.DB
	content database // changes only when a write has succeeded
	failed  bool     // the last transaction has failed, and bolt is closed
}

// openMetadata verifies and opens the database. It creates one only in a directory that was never used.
func openMetadata(dir string, mark *markFile, hasSnapshots bool) (*metadata, error) {
	m := &metadata{path: filepath.Join(dir, metadb.FileName), mark: mark}
	segments, err := segmentNames(dir)
	if err != nil {
		return nil, err
	}
	used := hasSnapshots || len(segments) > 0
	if _, err := os.Stat(m.path); errors.Is(err, fs.ErrNotExist) && !used && mark.get().Transaction == 0 {
		var created metadb.BoltMetaDB
		_, err := created.Load(dir)
		if err := errors.Join(err, created.Close()); err != nil {
			return nil, err
		}
	}
	var file []byte
	if file, m.content, m.marked, err = m.verify(); err != nil {
		return nil, err
	}
	switch state, err := m.Load(dir); {
	case err != nil:
		return nil, err
	case used && len(state.Segments) == 0:
		return nil, Damaged(m.path, "it lists no segments")
	}
	if err := m.openBolt(file); err != nil {
		return nil, err
	}
	return m, nil
}

// openBolt makes the verified content of the file durable, and opens it. The mark must never be ahead of
// the disk. The file is written again for the reason that rewriteTail gives.
func (m *metadata) openBolt(file []byte) error {
	if err := rewriteFile(m.path, file); err != nil {
		return err
	}
	bolt, err := bbolt.Open(m.path, 0o600, nil)
	if err != nil {
		return fmt.Errorf("open %s: %w", m.path, err)
	}
	m.bolt = bolt
	return nil
}

// rewriteFile writes the content of a file in place, and syncs it.
func rewriteFile(path string, content []byte) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Sync(), f.Close())
}

// readFile reads a file that must exist.
func readFile(path string) ([]byte, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, Damaged(path, "the file is missing")
	}
	return data, err
}

// verify reads the file, and reports whether the mark describes it.
func (m *metadata) verify() (file []byte, db database, marked bool, err error) {
	if file, err = readFile(m.path); err != nil {
		return nil, db, false, err
	}
	db, marked, err = m.parse(file)
	return file, db, marked, err
}

func (m *metadata) parse(file []byte) (db database, marked bool, err error) {
	if db, err = parseBolt(file); err != nil {
		return db, false, Damaged(m.path, "%v", err)
	}
	switch mark, digest := m.mark.get(), db.digest(); {
	case db.transaction == mark.Transaction && digest == mark.Digest:
		return db, true, nil
	case db.transaction == mark.Transaction:
		return db, false, Damaged(m.path, "wrong checksum of the term, the vote and the list of segments")
	case db.transaction < mark.Transaction || db.fellBack:
		return db, false, Damaged(m.path, "its last change is lost")
	case db.transaction == mark.Transaction+1 && digest == mark.NextDigest && digest != mark.Digest:
		return db, true, nil
	}
	term, ok := db.number(termKey)
	if vote, voteOK := db.number(voteTermKey); !ok || !voteOK || vote > term {
		return db, false, Damaged(m.path, "invalid term or vote")
	}
	return db, false, nil
}

func (db database) number(key string) (n uint64, ok bool) {
	value, found := db.values[key]
	if len(value) != 8 {
		return 0, !found
	}
	return le.Uint64(value), true
}

func (db database) digest() uint32 {
	var all []byte
	for _, key := range []string{metadb.MetaKey, termKey, voteTermKey, candidateKey} {
		all = append(le.AppendUint32(all, uint32(len(db.values[key]))), db.values[key]...)
	}
	return checksum(all)
}

// describe enters the content into a mark.
func (db database) describe(mark *mark) {
	digest := db.digest()
	mark.Transaction, mark.Digest, mark.NextDigest = db.transaction, digest, digest
}

// describe enters the content at the time of the call into a mark.
func (m *metadata) describe(mark *mark) { m.content.describe(mark) }

// set stores values of a bucket in one transaction, and updates the mark. It keeps the slices.
func (m *metadata) set(bucket string, values map[string][]byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	// Segments come and go only after a write here. So this also protects those of a log that has taken the place.
	if err := m.place.Check(); err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	file, now, _, err := m.verify()
	if err != nil {
		return err
	}
	if m.failed {
		if err := m.resume(file, now); err != nil {
			return err
		}
	}
	next := database{transaction: now.transaction + 1, values: maps.Clone(now.values)}
	maps.Copy(next.values, values)
	// If a power cut leaves the file ahead of the mark, the next start suspects an older version. For an
	// empty last segment, that means a loss. A term or a vote does no such harm, and elections need each sync.
	announce := m.mark.write
	if bucket == metadb.MetaBucket {
		announce = m.mark.commit
	}
	if err := announce(func(mark *mark) { mark.NextDigest = next.digest() }); err != nil {
		return err
	}
	if err := m.transact(bucket, values); err != nil {
		m.failed = true
		return errors.Join(err, m.bolt.Close())
	}
	return m.adopt(next)
}

// transact writes one transaction, for which bbolt syncs the file twice.
func (m *metadata) transact(bucket string, values map[string][]byte) error {
	return m.bolt.Update(func(tx *bbolt.Tx) error {
		for key, value := range values {
			if err := tx.Bucket([]byte(bucket)).Put([]byte(key), value); err != nil {
				return err
			}
		}
		return nil
	})
}

// adopt records the file's durable content in the mark, and only then lets reads return it.
func (m *metadata) adopt(db database) error {
	if err := m.mark.commit(db.describe); err != nil {
		return err
	}
	m.content = db
	return nil
}

// resume opens the database after a failed write, whose transaction may be readable but not on disk.
// bbolt would take it for durable, and overwrite the pages of the one before.
func (m *metadata) resume(file []byte, now database) error {
	if err := m.openBolt(file); err != nil {
		return err
	}
	m.failed = false
	return m.adopt(now)
}

func (m *metadata) get(key string) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.content.values[key])
}

// Load returns the list of segments.
func (m *metadata) Load(string) (state types.PersistentState, err error) {
	if value := m.get(metadb.MetaKey); value != nil && json.Unmarshal(value, &state) != nil {
		return state, Damaged(m.path, "invalid list of segments")
	}
	return state, nil
}

// CommitState stores the list of segments.
func (m *metadata) CommitState(state types.PersistentState) error {
	value, err := json.Marshal(state)
	if err != nil {
		return err
	}
	return m.set(metadb.MetaBucket, map[string][]byte{metadb.MetaKey: value})
}

// GetStable returns the term or a part of the vote.
func (m *metadata) GetStable(key []byte) ([]byte, error) { return m.get(string(key)), nil }

// SetStable stores the term or a part of the vote.
func (m *metadata) SetStable(key, value []byte) error {
	if !keysOf[metadb.StableBucket][string(key)] {
		return fmt.Errorf("unknown key %q", key)
	}
	return m.set(metadb.StableBucket, map[string][]byte{string(key): slices.Clone(value)})
}

// Close closes the database.
func (m *metadata) Close() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failed = false // or a late write would open it again
	return m.bolt.Close()
}
