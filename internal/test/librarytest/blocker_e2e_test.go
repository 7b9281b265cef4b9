//go:build e2e && unix

package librarytest

import (
	"encoding/hex"
	"fmt"
	"strings"
	"time"
	"unicode"
)

// hostileName would clear a terminal, overwrite a line of a log, end its quotes and reverse the rest.
const hostileName = "web-9 \x1b[2J\r\"\u009b\u202e ünï"

// ageSlack allows for the rounding of an age, and for the server's reading of its clock before a request.
const ageSlack = time.Second

// unanswered replaces the blocker if a call had to return before the server's last answer arrived.
const unanswered = "unanswered"

// blocker is what a driver has printed about the holder, after "end held" or "end period-over".
type blocker struct {
	count         int
	age           time.Duration
	name, message string
}

// onBlocker returns a step that looks at the blocker in the latest answer of a driver. Without one, it returns "none".
func onBlocker(look func(p *play, b blocker, argument string) string) runnerStep {
	return func(p *play, argument, _ string) string {
		words := strings.SplitN(p.lastAnswer, " ", 3)
		if len(words) < 3 {
			return "none"
		}
		if words[2] == unanswered {
			return unanswered
		}
		var b blocker
		var milliseconds int64
		_, err := fmt.Sscan(words[2], &b.count, &milliseconds, &b.name)
		check(p.t, err)
		_, b.message, _ = strings.Cut(words[2], b.name+" ")
		name, err := hex.DecodeString(strings.TrimPrefix(b.name, "x"))
		check(p.t, err)
		b.name, b.age = string(name), time.Duration(milliseconds)*time.Millisecond
		return look(p, b, argument)
	}
}

func (p *play) blockerName(b blocker, _ string) string {
	switch {
	case b.name == hostileName:
		return rival
	case defaultName.MatchString(b.name):
		return "driver"
	}
	return fmt.Sprintf("%q", b.name)
}

func (p *play) blockerCount(b blocker, _ string) string { return fmt.Sprint(b.count) }

func (p *play) blockerAge(b blocker, least string) string {
	if b.age < p.duration(least) || b.age > time.Since(p.rivalAskedAt)+ageSlack {
		return b.age.String()
	}
	return "ok"
}

func (p *play) blockerMessage(b blocker, key string) string {
	isEscaped := !strings.ContainsFunc(b.message, func(r rune) bool { return !unicode.IsPrint(r) })
	hasToken := strings.Contains(b.message, fmt.Sprint(p.tokenOf(key)))
	isComplete := strings.Contains(b.message, key) && strings.Contains(b.message, `"web-9 \`) &&
		strings.Contains(b.message, `ünï" has held `)
	if !isEscaped || hasToken || !isComplete {
		return fmt.Sprintf("%q", b.message)
	}
	return "ok"
}
