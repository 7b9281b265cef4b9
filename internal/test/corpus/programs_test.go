package corpus

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// names hands out words that occur once in a world, and in no English sentence. So a row that has one of them names
// exactly that program or key.
type names struct {
	mu    sync.Mutex
	words []string
}

func newNames(random *rand.Rand) *names {
	n := new(names)
	for first := range strings.FieldsSeq("cargo pay tax mail shop fleet print route stock media sales tour crew bin") {
		for second := range strings.FieldsSeq("desk hub flow sync card list plan feed book map gate port mill yard") {
			n.words = append(n.words, first+second)
		}
	}
	random.Shuffle(len(n.words), func(i, j int) { n.words[i], n.words[j] = n.words[j], n.words[i] })
	return n
}

func (n *names) next() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	word := n.words[0]
	n.words = n.words[1:]
	return word
}

const (
	digits     = "0123456789"
	hexDigits  = "0123456789abcdef"
	podLetters = "bcdfghjklmnpqrstvwxz2456789" // Kubernetes uses these
)

func (s *stage) text(alphabet string, length int) string {
	text := make([]byte, length)
	for i := range text {
		text[i] = alphabet[s.between(0, len(alphabet)-1)]
	}
	return string(text)
}

// key returns a new key without an ID.
func (s *stage) key() string { return s.names.next() }

func (s *stage) number() string { return fmt.Sprint(s.between(100_000, 999_999)) }

func (s *stage) article() string { return "SKU-" + s.text(digits, 7) }

func (s *stage) uuid() string {
	return s.text(hexDigits, 8) + "-" + s.text(hexDigits, 4) + "-4" + s.text(hexDigits, 3) + "-a" +
		s.text(hexDigits, 3) + "-" + s.text(hexDigits, 12)
}

// keyspace is the keys of one kind of thing, such as orders.
type keyspace struct {
	stage  *stage
	prefix string
	newID  func(*stage) string
	known  []string
}

// keyspace returns count keys, or with 0, a new key for each request.
func (s *stage) keyspace(count int) *keyspace {
	k := &keyspace{stage: s, prefix: s.names.next() + s.text(":/", 1)}
	k.newID = []func(*stage) string{(*stage).number, (*stage).uuid, (*stage).article}[s.between(0, 2)]
	for range count {
		k.known = append(k.known, k.prefix+k.newID(s))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keyspaces = append(s.keyspaces, k)
	return k
}

func (k *keyspace) pick() string {
	if len(k.known) == 0 {
		return k.prefix + k.newID(k.stage)
	}
	return k.known[k.stage.between(0, len(k.known)-1)]
}

// platform decides what hosts are called.
type platform int

const (
	deployment platform = iota // these three get new hosts in a rollout
	docker
	fargate
	machines
)

// program is some copies of one service or script.
type program struct {
	stage    *stage
	word     string // in the name of each copy
	command  string
	source   string // the call site of its locks
	platform platform

	replicaSet string
	version    int
	pods       []*pod // all that it ever had
	live       []*pod // those that get work
}

// program starts a service on a platform that replaces its hosts in a rollout.
func (s *stage) program(pods int) *program {
	return s.programOn([]platform{deployment, deployment, docker, fargate}[s.between(0, 3)], pods)
}

func (s *stage) programOn(where platform, pods int) *program {
	p := &program{stage: s, word: s.names.next(), platform: where, replicaSet: s.text(podLetters, 10)}
	p.command = p.word + []string{".py", ".js", ""}[s.between(0, 2)]
	p.source = fmt.Sprintf("handlers.py:%d", s.between(20, 300))
	s.ledger.programs = append(s.ledger.programs, p)
	for range pods {
		p.add()
	}
	return p
}

func (p *program) newHost() string {
	s := p.stage
	switch p.platform {
	case deployment:
		return p.word + "-" + p.replicaSet + "-" + s.text(podLetters, 5)
	case docker:
		return s.text(digits, 1) + s.text(hexDigits, 11)
	case fargate:
		return fmt.Sprintf("ip-10-%d-%d-%d", s.between(0, 9), s.between(1, 250), s.between(1, 250))
	default:
		return fmt.Sprintf("%s-%02d", p.word, len(p.pods)+1)
	}
}

// add starts another copy. For one program, only one goroutine at a time may call add, retire or rollOut.
func (p *program) add() *pod {
	s := p.stage
	added := &pod{program: p, host: p.newHost(), version: p.version}
	added.address = fmt.Sprintf("10.1.%d.%d", s.between(0, 250), s.between(1, 250))
	added.process = added.newProcess()
	s.mu.Lock()
	defer s.mu.Unlock()
	p.pods = append(p.pods, added)
	p.live = append(p.live, added)
	return added
}

// retire gives a copy no more work. It finishes what it has.
func (p *program) retire(old *pod) {
	p.stage.mu.Lock()
	defer p.stage.mu.Unlock()
	p.live = slices.DeleteFunc(slices.Clone(p.live), func(other *pod) bool { return other == old })
}

func (p *program) current() []*pod {
	p.stage.mu.Lock()
	defer p.stage.mu.Unlock()
	return p.live
}

func (p *program) pick() *pod {
	live := p.current()
	return live[p.stage.between(0, len(live)-1)]
}

// nextVersion makes add start copies of a new version.
func (p *program) nextVersion() {
	p.version++
	p.replicaSet = p.stage.text(podLetters, 10)
	p.stage.noteChange()
}

// rollOut replaces the copies one by one.
func (p *program) rollOut() {
	p.nextVersion()
	for _, old := range p.current() {
		p.add()
		p.stage.sleep(p.stage.about(5 * time.Second))
		p.retire(old)
	}
}

// redeploy gives each copy a new process, and on most platforms a new host, but keeps its part in the story. It skips
// a copy that is never idle, such as a leader.
func (p *program) redeploy() {
	const attempts = 100
	p.replicaSet = p.stage.text(podLetters, 10)
	for _, old := range p.current() {
		for i := 0; i < attempts && !old.isIdle(); i++ {
			p.stage.sleep(100 * ms)
		}
		if !old.isIdle() {
			continue
		}
		if p.platform != machines {
			old.formerHost, old.host = old.host, p.newHost()
		}
		old.process.restart()
		p.stage.sleep(p.stage.about(5 * time.Second))
	}
}

// badVersion is the version that rollOutFault starts.
const badVersion = 1

// rollOutFault rolls out badVersion when the fault begins, and has replaced it again when the fault ends.
func (p *program) rollOutFault() {
	s := p.stage
	s.at(s.begin, func() {
		p.rollOut()
		s.sleepUntil(s.finish.Add(-30 * time.Second))
		p.rollOut()
	})
}

// pod is one copy of a program, on a host of its own.
type pod struct {
	*process // its main one
	program  *program
	host     string
	address  string
	version  int

	isFirstProcess bool // its process always has the ID 1, as in a container
	connections    atomic.Int64
	formerHost     string     // before a harmless deploy
	processes      []*process // those that haven't exited
}

// newAddress returns the address of a new connection.
func (p *pod) newAddress() string {
	return fmt.Sprint(p.address, ":", 32768+p.connections.Add(1)%28000)
}

// restart kills the pod's processes, and starts its main one again.
func (p *pod) restart() {
	for _, c := range slices.Clone(p.processes) {
		c.restart()
	}
}

// isAtWork reports whether the pod's main process runs and gets work.
func (p *pod) isAtWork() bool {
	return slices.Contains(p.processes, p.process) && slices.Contains(p.program.current(), p)
}

func (p *pod) isBad() bool { return p.version == badVersion }
