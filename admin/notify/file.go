package notify

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/durable"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/telemetry/jobs/runs"
)

const (
	// fileFormat is the number of the file's format. A file with a greater one is left unchanged, so
	// after a new number, a rollback can't close the open incidents.
	fileFormat = 3
	// maxFile has room for an open problem of each job that the table can have.
	maxFile = 96 << 20
	// saveRate is how many bytes are written per second at most. With thousands of problems, it spares the log's disk.
	saveRate = 256 << 10
	// saveTimeout is how long a stop waits for the last save.
	saveTimeout = 2 * time.Second
)

// snapshot is the content of a receiver's file.
type snapshot struct {
	Format  int             `json:"format"`
	Own     json.RawMessage `json:"own"`
	Cluster json.RawMessage `json:"cluster"`

	version int64     // of Cluster
	linked  []runs.ID // by the problems of Cluster
}

var errNewerFormat = errors.New("a newer version of the program has written it")

// load reads the ledgers, and starts to save them. Without a valid file, the sender starts like a new one.
func (s *sender) load() {
	if s.FilePrefix != "" {
		name := s.FilePrefix + s.name
		own, cluster, err := readLedgers(name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			s.Logger.Warn("cannot read what the webhook has posted; earlier problems may get no closing event", "file", name, "error", err)
		}
		s.own.ledger, s.cluster.ledger = own, cluster
		if !errors.Is(err, errNewerFormat) {
			s.saver = startSaver(name, s.Logger)
		}
	}
	s.published.Store(s.snapshot())
}

func readLedgers(name string) (own, cluster ledger, err error) {
	data, err := input.ReadBytes(name, maxFile)
	if err != nil {
		return ledger{}, ledger{}, err
	}
	var file snapshot
	if err := safedecode.Records.JSON(data, &file); err != nil {
		return ledger{}, ledger{}, err
	}
	if file.Format > fileFormat {
		return ledger{}, ledger{}, errNewerFormat
	}
	err = errors.Join(safedecode.Records.JSON(file.Own, &own), safedecode.Records.JSON(file.Cluster, &cluster))
	if err == nil && (!own.isWhole() || !cluster.isWhole()) {
		err = errors.New("an entry is incomplete")
	}
	if err != nil {
		return ledger{}, ledger{}, fmt.Errorf("damaged file: %w", err)
	}
	return own, cluster, nil
}

// publish offers the ledgers to other nodes and saves them, if they have changed.
func (s *sender) publish() {
	now := time.Now()
	ownChanged := s.own.advance(now)
	s.cluster.advance(now)
	if !ownChanged && s.cluster.Version == s.published.Load().version {
		return
	}
	latest := s.snapshot()
	s.published.Store(latest)
	s.saver.save(latest)
}

func (s *sender) snapshot() *snapshot {
	return &snapshot{
		Format: fileFormat, Own: encode(&s.own.ledger), Cluster: encode(s.cluster.stored()),
		version: s.cluster.Version, linked: s.cluster.linkedRuns(),
	}
}

// saver writes a file in the background, because a disk that hangs must not keep a node from reporting that.
// A nil saver saves nothing.
type saver struct {
	latest        chan *snapshot
	closing, done chan struct{}
}

func startSaver(name string, log *slog.Logger) *saver {
	s := &saver{latest: make(chan *snapshot, 1), closing: make(chan struct{}), done: make(chan struct{})}
	go func() {
		defer close(s.done)
		failing := false
		for content := range s.latest {
			data := encode(content)
			err := durable.WriteFile(name, data)
			if err != nil && !failing {
				log.Warn("cannot save what the webhook has posted; a restart may repeat it, or lose closing events", "file", name, "error", err)
			}
			failing = err != nil
			select {
			case <-s.closing:
			case <-time.After(time.Duration(len(data)) * time.Second / saveRate):
			}
		}
	}()
	return s
}

// save replaces a snapshot that still waits.
func (s *saver) save(content *snapshot) {
	if s == nil {
		return
	}
	select {
	case <-s.latest:
	default:
	}
	s.latest <- content
}

func (s *saver) close() {
	if s == nil {
		return
	}
	close(s.closing)
	close(s.latest)
	select {
	case <-s.done:
	case <-time.After(saveTimeout):
	}
}
