package crontab

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/core/wire"
)

// A key is PREFIX PROGRAM-HASH@MACHINE. Keys end up in crontabs on many machines, and those of one command must
// agree. So later versions must make the same ones.
const (
	// MaxPrefix is the longest prefix of keys in bytes.
	MaxPrefix  = 40
	maxProgram = 32
	hashLength = 8
	maxMachine = wire.MaxKey - MaxPrefix - maxProgram - len("-") - hashLength - len("@")
)

var (
	unsafeInKey = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[^\w.-]+`) })
	// madeKey matches a key that Wrap has made. Its groups are the key without its machine, and the machine.
	madeKey = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(.*?-[0-9a-f]{8})(?:@([\w.-]+))?$`)
	})
)

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])[:hashLength]
}

// checkPrefix returns an error if keys can't start with a prefix.
func checkPrefix(prefix string) error {
	valid := len(prefix) <= MaxPrefix && isPlainKey(prefix+"k")
	if !valid {
		return fmt.Errorf("invalid --prefix %q: use up to %d bytes without spaces, such as billing/", prefix, MaxPrefix)
	}
	return nil
}

// isPlainKey reports whether a key is valid, and can stand in a crontab without being read as a flag.
func isPlainKey(key string) bool {
	return wire.ValidKey(key) && Writable(key) && !strings.HasPrefix(key, "-")
}

// newKey returns the key of a job that is not wrapped yet.
func (j *job) newKey(prefix string) string {
	program := strings.Trim(unsafeInKey().ReplaceAllString(j.script.program(), "_"), "_.-")
	program = cmp.Or(program[:min(len(program), maxProgram)], "job")
	return prefix + program + "-" + keyHash(j.user, j.work()) + "@" + j.env.machine.nameInKeys()
}

func keyHash(user, work string) string { return shortHash(user + "\n" + work) }

// work returns the command with its input, but without run, trailing blanks and a comment. Wrapping doesn't change it.
func (j *job) work() string {
	code := strings.TrimSuffix(j.command, j.input)
	if j.call != nil {
		code = j.call.code(code)
	}
	return code[:lex(code, j.env).end] + j.input
}

// codeAndComment divides the command before its input. The second part has the trailing blanks and the comment, if it
// is certain where they begin.
func (j *job) codeAndComment() (code, comment string) {
	head := strings.TrimSuffix(j.command, j.input)
	hasPlainComment := j.script.hasComment && !j.script.isOpen && !strings.Contains(head[:j.script.end], "case ")
	if !j.script.isStatic() && !hasPlainComment {
		return head, ""
	}
	return head[:j.script.end], head[j.script.end:]
}

// nameInKeys returns the machine's name, or a shorter and plainer one that still differs from that of other machines.
func (m *Machine) nameInKeys() string {
	plain := unsafeInKey().ReplaceAllString(m.Name, "_")
	if plain == m.Name && plain != "" && len(plain) <= maxMachine {
		return plain
	}
	return plain[:min(len(plain), maxMachine-hashLength-1)] + "-" + shortHash(m.Name)
}

// withoutMachine returns a key without the name of the machine, and without one separator beside that name.
// In a key that Wrap has made, the name can be that of any machine. In others, only this machine's can be found.
func (m *Machine) withoutMachine(key string) string {
	made := madeKey().FindStringSubmatch(key)
	if made != nil {
		return made[1]
	}
	for _, name := range []string{m.Name, m.shortName()} {
		part := regexp.MustCompile(`(?i)(^|[^[:alnum:]])` + regexp.QuoteMeta(strings.ToValidUTF8(name, "?")) + `($|[^[:alnum:]])`)
		at := part.FindStringSubmatchIndex(key)
		switch {
		case at == nil || name == "":
		case at[3] == 0: // at the start
			return key[at[1]:]
		default:
			return key[:at[0]] + key[at[4]:]
		}
	}
	return key
}
