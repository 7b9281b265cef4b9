package store

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc64"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/internal/base/durable"
)

const (
	// snapshotsKept includes a spare, in case the newest snapshot is damaged.
	snapshotsKept = 2

	// The files of a snapshot. The first two are those of raft, which has no checksum of the metadata.
	metaName  = "meta.json"
	stateName = "state.bin"
	sumName   = "meta.sum"
	sumFormat = 1
	// unfinished ends the name of a directory that raft ignores.
	unfinished = ".tmp"
	// setAside ends the name of a damaged snapshot, which stays for the operator.
	setAside = ".damaged" + unfinished

	// syncEvery is after how many bytes a snapshot is synced. One sync of a large snapshot would hold up
	// those of the log, and look like a hanging disk.
	syncEvery = 4 << 20
)

// position is that of the last entry in a snapshot.
type position struct{ Term, Index uint64 }

func (p position) compare(q position) int {
	return cmp.Or(cmp.Compare(p.Term, q.Term), cmp.Compare(p.Index, q.Index))
}

// prefix returns the start of the ID of a snapshot at this position.
func (p position) prefix() string { return fmt.Sprintf("%d-%d-", p.Term, p.Index) }

// positionOf returns the position in the ID of a snapshot.
func positionOf(id string) (p position, ok bool) {
	_, err := fmt.Sscanf(id, "%d-%d-%d", &p.Term, &p.Index, new(int64))
	return p, err == nil
}

// snapshot is a directory with a snapshot.
type snapshot struct {
	position
	path string
	err  error // why it can't be used
}

// inspectSnapshots verifies all snapshots, and returns them in raft's order, newest first.
func inspectSnapshots(dir string) (list []snapshot, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if p, ok := positionOf(e.Name()); ok && !strings.HasSuffix(e.Name(), unfinished) {
			path := filepath.Join(dir, e.Name())
			_, _, err := readSnapshot(path)
			list = append(list, snapshot{p, path, err})
		}
	}
	slices.SortFunc(list, func(a, b snapshot) int { return cmp.Or(b.compare(a.position), cmp.Compare(b.path, a.path)) })
	return list, err
}

// readSnapshot returns the verified metadata and state of a snapshot.
func readSnapshot(dir string) (*raft.SnapshotMeta, []byte, error) {
	metaPath, statePath := filepath.Join(dir, metaName), filepath.Join(dir, stateName)
	text, err := readFile(metaPath)
	if err != nil {
		return nil, nil, err
	}
	var meta struct {
		raft.SnapshotMeta
		CRC []byte
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&meta); err != nil {
		return nil, nil, Damaged(metaPath, "%v", err)
	}
	if p, _ := positionOf(meta.ID); meta.ID != filepath.Base(dir) || p != (position{meta.Term, meta.Index}) || meta.Version != raft.SnapshotVersionMax {
		return nil, nil, Damaged(metaPath, "it does not match the name of its directory")
	}
	switch sum, err := os.ReadFile(filepath.Join(dir, sumName)); {
	case errors.Is(err, fs.ErrNotExist): // from an older version
		if !plausibleMembers(&meta.SnapshotMeta) {
			return nil, nil, Damaged(metaPath, "invalid list of members")
		}
	case err != nil:
		return nil, nil, err
	case !bytes.Equal(sum, metaSum(meta.ID, meta.Configuration, meta.ConfigurationIndex)):
		return nil, nil, Damaged(metaPath, "it does not match the checksum in %s", sumName)
	}
	state, err := readFile(statePath)
	if err != nil {
		return nil, nil, err
	}
	sum := crc64.New(crc64.MakeTable(crc64.ECMA))
	sum.Write(state)
	if int64(len(state)) != meta.Size || !bytes.Equal(sum.Sum(nil), meta.CRC) {
		return nil, nil, Damaged(statePath, "it does not match the size and checksum in %s", metaName)
	}
	return &meta.SnapshotMeta, state, nil
}

// plausibleMembers compares the configuration with raft's second list of the voters' addresses.
func plausibleMembers(meta *raft.SnapshotMeta) bool {
	peers, voters := meta.Peers, 0
	for _, s := range meta.Configuration.Servers {
		if s.Suffrage == raft.Voter {
			voters++
		}
		if s.Suffrage == raft.Voter && !bytes.Contains(peers, []byte(s.Address)) || s.Suffrage != raft.Voter && s.Suffrage != raft.Nonvoter {
			return false
		}
	}
	const shortArray, maxShort = 0x90, 15 // in MessagePack, the first byte of an array includes its length
	return voters > maxShort || bytes.HasPrefix(peers, []byte{shortArray | byte(voters)})
}

// metaSum returns the content of meta.sum.
func metaSum(id string, c raft.Configuration, configurationIndex uint64) []byte {
	text := fmt.Appendf(nil, "%s %d", id, configurationIndex)
	for _, s := range c.Servers {
		text = fmt.Appendf(text, " %d %x %x", s.Suffrage, s.ID, s.Address)
	}
	return fmt.Appendf(nil, "%d %08x\n", sumFormat, checksum(text))
}

// Snapshots is raft's snapshot store.
type Snapshots struct {
	place   *Place
	files   *raft.FileSnapshotStore
	dir     string
	mark    *markFile
	damaged func(error)
	reaping sync.RWMutex // held while a new snapshot replaces an old one
}

// openSnapshots opens the store. It sets damaged snapshots aside if an older one and the log have
// everything that was in them.
func openSnapshots(o Options, found []snapshot, log *Log, file *markFile) (*Snapshots, error) {
	s := &Snapshots{place: o.Place, dir: SnapshotDir(o.Dir), mark: file, damaged: o.Damaged}
	var good position
	for _, one := range found {
		if one.err == nil {
			good = one.position
			break
		}
	}
	switch newest := file.get().Snapshot; {
	case newest.compare(good) > 0 && (len(found) == 0 || newest.compare(found[0].position) > 0):
		if !log.connects(good, newest) {
			return nil, s.missing(newest)
		}
		o.Logger.Warn("a snapshot is missing, but the log has its entries; check the disk", "error", s.missing(newest))
	case len(found) > 0 && found[0].err != nil && !log.connects(good, found[0].position):
		return nil, found[0].err
	}
	for _, one := range found {
		if one.err == nil {
			continue
		}
		if !errors.Is(one.err, ErrDamaged) {
			return nil, one.err
		}
		aside := one.path + setAside
		o.Logger.Warn("setting a damaged snapshot aside; nothing is lost, but check the disk", "error", one.err, "moved_to", aside)
		if err := os.Rename(one.path, aside); err != nil {
			return nil, err
		}
	}
	err := durable.SyncDir(s.dir)
	if err == nil && good != file.get().Snapshot {
		err = file.commit(func(m *mark) { m.Snapshot = good })
	}
	if err == nil {
		s.files, err = raft.NewFileSnapshotStoreWithLogger(o.Dir, snapshotsKept, o.RaftLogger)
	}
	return s, err
}

// connects reports whether the log has all entries after one snapshot, up to the end of another.
func (l *Log) connects(from, to position) bool {
	var entry raft.Log
	first, _ := l.bounds()
	return first <= from.Index+1 && l.GetLog(to.Index, &entry) == nil && entry.Term == to.Term
}

func (s *Snapshots) missing(p position) error {
	return Damaged(filepath.Join(s.dir, p.prefix()+"*"), "the newest snapshot is missing or unreadable")
}

// List returns the snapshots, newest first.
func (s *Snapshots) List() ([]*raft.SnapshotMeta, error) {
	s.reaping.RLock()
	defer s.reaping.RUnlock()
	list, err := s.files.List()
	newest := s.mark.get().Snapshot
	if err != nil || newest.Index == 0 || len(list) > 0 && newest.compare(position{list[0].Term, list[0].Index}) <= 0 {
		return list, err
	}
	// Raft has skipped the newest one. The reason may be no damage, but a lack of file descriptors.
	found, err := inspectSnapshots(s.dir)
	if err == nil && len(found) > 0 && found[0].position == newest {
		err = cmp.Or(found[0].err, errors.New("cannot read the newest snapshot"))
	}
	return nil, s.report(cmp.Or(err, s.missing(newest)))
}

// Open verifies a snapshot and returns it.
func (s *Snapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.reaping.RLock()
	defer s.reaping.RUnlock()
	dir := filepath.Join(s.dir, id)
	if _, err := os.Stat(dir); err != nil { // newer ones have replaced it since List
		return nil, nil, err
	}
	meta, state, err := readSnapshot(dir)
	return meta, io.NopCloser(bytes.NewReader(state)), s.report(err)
}

func (s *Snapshots) report(err error) error {
	if errors.Is(err, ErrDamaged) {
		s.damaged(err)
	}
	return err
}

// Create starts a snapshot.
func (s *Snapshots) Create(_ raft.SnapshotVersion, index, term uint64, c raft.Configuration, configurationIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	if err := s.place.Check(); err != nil {
		return nil, err
	}
	at := position{term, index}
	sink, err := createSnapshot(s.files, s.dir, at, c, configurationIndex)
	if err != nil {
		return nil, errors.Join(err, removeUnfinished(s.dir, at.prefix()))
	}
	return &markingSink{SnapshotSink: sink, store: s, at: at}, nil
}

// removeUnfinished removes the unfinished snapshots whose IDs have a prefix. Raft leaves one behind after a
// crash and after most failures, so a full disk would get one more with each attempt.
func removeUnfinished(dir, prefix string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		name := e.Name()
		_, isSnapshot := positionOf(name)
		abandoned := isSnapshot && strings.HasSuffix(name, unfinished) && !strings.HasSuffix(name, setAside)
		if abandoned && strings.HasPrefix(name, prefix) {
			_ = os.Truncate(filepath.Join(dir, name, stateName), 0) // frees the space if raft has left the file open
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)))
		}
	}
	return err
}

func createSnapshot(files *raft.FileSnapshotStore, dir string, at position, c raft.Configuration, configurationIndex uint64) (raft.SnapshotSink, error) {
	sink, err := files.Create(raft.SnapshotVersionMax, at.Index, at.Term, c, configurationIndex, new(raft.InmemTransport)) // it only encodes addresses
	if err != nil {
		return nil, err
	}
	if err := durable.WriteFile(filepath.Join(dir, sink.ID()+unfinished, sumName), metaSum(sink.ID(), c, configurationIndex)); err != nil {
		return nil, errors.Join(err, sink.Cancel())
	}
	return sink, nil
}

// markingSink records a finished snapshot in the mark, and removes an unfinished one.
type markingSink struct {
	raft.SnapshotSink
	store    *Snapshots
	at       position
	unsynced int  // bytes
	done     bool // closed or canceled: raft's sink then reports success for each Close
}

func (s *markingSink) Write(p []byte) (written int, err error) {
	for part := range slices.Chunk(p, syncEvery) {
		n, err := s.SnapshotSink.Write(part)
		written += n
		s.unsynced += n
		if err == nil && s.unsynced >= syncEvery {
			s.unsynced = 0
			err = s.sync()
		}
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// sync syncs the state so far. Raft's sink has no method for that.
func (s *markingSink) sync() error {
	f, err := os.OpenFile(filepath.Join(s.store.dir, s.ID()+unfinished, stateName), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

func (s *markingSink) Cancel() error {
	s.done = true
	err := s.SnapshotSink.Cancel()
	return errors.Join(err, removeUnfinished(s.store.dir, s.ID()))
}

func (s *markingSink) Close() error {
	if s.done {
		return nil
	}
	s.done = true
	s.store.reaping.Lock()
	defer s.store.reaping.Unlock()
	if err := s.SnapshotSink.Close(); err != nil {
		return errors.Join(err, removeUnfinished(s.store.dir, s.ID()))
	}
	if s.at.compare(s.store.mark.get().Snapshot) <= 0 {
		return nil
	}
	return s.store.mark.commit(func(m *mark) { m.Snapshot = s.at })
}
