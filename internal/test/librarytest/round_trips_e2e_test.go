//go:build e2e && unix

package librarytest

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
)

// tripAttempts is how many transactions may be tried. A driver needs extra round trips to prepare a statement once on
// each connection of its pool.
const tripAttempts = 12

// tripCounter is a proxy for PostgreSQL that counts the round trips of transactions, from BEGIN to COMMIT.
type tripCounter struct {
	mutex  sync.Mutex // also for the fields of each countedSession
	latest int        // of the transaction that has ended last
}

// countedSession is one connection through a tripCounter.
type countedSession struct {
	*tripCounter
	server        net.Conn
	trips         int  // since the session was last outside a transaction
	awaitsAnswer  bool // further bytes of the client belong to the same round trip
	inTransaction bool
}

// take returns the count of the latest transaction, or 0 if none has ended since the previous call.
func (c *tripCounter) take() int {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	trips := c.latest
	c.latest = 0
	return trips
}

func (c *tripCounter) forward(client net.Conn, addr string) {
	server, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	defer server.Close()
	session := &countedSession{tripCounter: c, server: server}
	go func() {
		defer server.Close()
		io.Copy(session, client)
	}()
	session.copyAnswers(client)
}

// Write sends bytes of the client to the server.
func (s *countedSession) Write(request []byte) (int, error) {
	s.mutex.Lock()
	if !s.awaitsAnswer {
		s.trips++
	}
	s.awaitsAnswer = true
	s.mutex.Unlock()
	return s.server.Write(request)
}

// copyAnswers sends the server's messages to the client. Each has a type and a length that includes itself.
func (s *countedSession) copyAnswers(client net.Conn) {
	const typeSize, headerSize = 1, 5
	from, to := bufio.NewReader(s.server), bufio.NewWriter(client)
	defer to.Flush()
	for { // before the first message, a single N refuses each kind of encryption
		next, err := from.Peek(typeSize)
		if err != nil || next[0] != 'N' {
			break
		}
		io.CopyN(client, from, typeSize)
	}
	for {
		header, err := from.Peek(headerSize)
		if err != nil {
			return
		}
		message := make([]byte, typeSize+binary.BigEndian.Uint32(header[typeSize:]))
		if _, err := io.ReadFull(from, message); err != nil {
			return
		}
		s.noteAnswer(message[0], message[headerSize:])
		to.Write(message)
		if from.Buffered() == 0 {
			to.Flush()
		}
	}
}

func (s *countedSession) noteAnswer(kind byte, body []byte) {
	const readyForQuery, idle = 'Z', 'I'
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.awaitsAnswer = false
	if kind != readyForQuery {
		return
	}
	wasInTransaction := s.inTransaction
	s.inTransaction = body[0] != idle
	if s.inTransaction {
		return
	}
	if wasInTransaction {
		s.latest = s.trips
	}
	s.trips = 0
}

// countTrips plays transactions that only check a hold's locks, until one of them stays within a limit of round trips.
func (p *play) countTrips(argument, _ string) string {
	hold, text, _ := strings.Cut(argument, " ")
	limit, err := strconv.Atoi(text)
	check(p.t, err)

	var counts []int
	for range tripAttempts {
		delete(p.actors, "t") // each transaction needs a new ID
		for _, command := range [][]string{{"begin"}, {"fence", hold}, {"commit"}} {
			p.db.trips.take()
			if answer := p.drive("t", command, "ok"); answer != "ok" {
				return answer
			}
		}
		trips := p.db.trips.take()
		if trips > 0 && trips <= limit {
			return fmt.Sprintf("ok (%d)", trips)
		}
		counts = append(counts, trips)
	}
	return fmt.Sprint("the transactions took ", counts)
}
