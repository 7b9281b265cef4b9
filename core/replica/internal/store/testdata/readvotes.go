// Readvotes prints the term and the vote in each data directory that it is given. A test builds it with the sources of
// the latest release.
package main

import (
	"errors"
	"fmt"
	"log/slog"
	"os"

	"github.com/hashicorp/go-hclog"

	"github.com/ticketing-io/ticketing/core/replica/internal/store"
)

func main() {
	for _, dir := range os.Args[1:] {
		if err := printVote(dir); err != nil {
			fmt.Printf("%q\n", err)
		}
	}
}

func printVote(dir string) error {
	s, err := store.Open(store.Options{
		Dir: dir, SegmentSize: 2048, Logger: slog.New(slog.DiscardHandler), RaftLogger: hclog.NewNullLogger(),
		Torn: func(store.Loss) error { return errors.New("the log is torn") },
	})
	if err != nil {
		return err
	}
	defer s.Close()
	term, errTerm := s.Stable.GetUint64([]byte("CurrentTerm"))
	voted, errVoted := s.Stable.GetUint64([]byte("LastVoteTerm"))
	candidate, errCandidate := s.Stable.Get([]byte("LastVoteCand"))
	if err := errors.Join(errTerm, errVoted, errCandidate); err != nil {
		return err
	}
	fmt.Printf("term %d, voted for %s in %d\n", term, candidate, voted)
	return nil
}
