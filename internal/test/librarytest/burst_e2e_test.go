//go:build e2e && unix

package librarytest

import (
	"fmt"
	"strconv"
	"strings"
)

// callsPerKey is how many calls of "burst spread" compete for each key.
const callsPerKey = 10

// startBurst makes calls for one key. The argument is "KEY COUNT".
func (p *play) startBurst(argument string) {
	key, count := p.parseBurst(argument)
	for range count {
		p.addToBurst(key)
	}
}

// spreadBurst makes calls for many keys, and returns their result. The argument is "PREFIX COUNT".
func (p *play) spreadBurst(argument, _ string) string {
	prefix, count := p.parseBurst(argument)
	p.spreading.Lock()
	defer p.spreading.Unlock()
	for i := range count {
		p.addToBurst(fmt.Sprint(prefix, i%(count/callsPerKey)))
	}
	return p.finishBurst()
}

func (p *play) parseBurst(argument string) (key string, count int) {
	key, number, _ := strings.Cut(argument, " ")
	count, err := strconv.Atoi(number)
	check(p.t, err)
	return key, count
}

// addToBurst makes a call whose work returns at once.
func (p *play) addToBurst(key string) {
	a := p.driver.newActor()
	a.send("hold", key, "form="+p.lane.form, "lease=30")
	a.send("return")
	p.burst = append(p.burst, a)
}

// finishBurst returns "ok" when all calls have held their locks to the end, or else the first other result.
func (p *play) finishBurst() string {
	for i, a := range p.burst {
		for _, want := range []string{"held", "end ok"} {
			got := a.read()
			if !matches(got, want) {
				return fmt.Sprintf("call %d: %s", i+1, got)
			}
		}
	}
	p.burst = nil
	return "ok"
}
