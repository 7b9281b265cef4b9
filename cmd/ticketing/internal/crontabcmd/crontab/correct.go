package crontab

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// maxNesting limits the groups and shells inside each other that a corrector looks into.
const maxNesting = 4

// corrector rewrites the script of one shell so that it fails if and only if its work fails.
type corrector struct {
	env           *environment
	caveats       *[]caveat
	acceptsOne    bool // run counts the exit code 1 as a success
	depth         int
	exitsOnError  bool // set -e
	hasPipefail   bool
	needsPipefail bool
}

var (
	shortSwitches = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^-[A-Za-z]+$`) })
	digits        = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\d+$`) })
	// handlesCodes matches a script whose author has thought about its exit code.
	handlesCodes = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`\bexit +"?\$|PIPESTATUS|\$pipestatus|\bwait +"?\$|\btrap `)
	})
	setsErrexit = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`\bset +(-[a-z]*e|-o errexit)`)
	})
	// groupParts matches a group with one body. Its groups are the text before the body, the body, and the rest.
	groupParts = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(\( *|\{ +|if .*?; *then +)(.*?)((?:;? *\)|; *\}|; *fi)(?: *\d*[<>&][^(){}]*)?)$`)
	})
	branches = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`; *(else|elif) `) })
)

func (x *corrector) found(c caveat) {
	if !slices.Contains(*x.caveats, c) {
		*x.caveats = append(*x.caveats, c)
	}
}

// script returns the corrected script. If the shell lacks pipefail, the result needs bash.
func (x *corrector) script(code string) (corrected string, needsBash bool) {
	x.hasPipefail = x.hasPipefail || strings.Contains(code, "pipefail")
	x.exitsOnError = x.exitsOnError || setsErrexit().MatchString(code)
	corrected = x.list(code)
	if !x.needsPipefail {
		return corrected, false
	}
	return "set -o pipefail; " + corrected, x.env.hasDash()
}

// list corrects commands that ; and & divide. Where more than the last one counts, the variable rc collects their failures.
func (x *corrector) list(code string) string {
	if x.depth > maxNesting || handlesCodes().MatchString(code) {
		return code
	}
	chains := chainsOf(code, lex(code, x.env))
	if len(chains) == 0 || len(chains) > 1 && chains[len(chains)-1].isVerdict() {
		return code
	}
	var parts, waits []string
	for i, c := range chains {
		text, isLast := x.chain(c), i == len(chains)-1
		hasCollected := collects(parts) || len(waits) > 0
		if c.isWork() && c.then() == "&" {
			x.found(backgroundCaveat)
		}
		switch {
		case c.is("wait") && len(waits) > 0:
			parts, waits = append(parts, waits...), nil
		case !c.isWork() && c.then() == "&":
			parts = append(parts, text+" & :")
		case !c.isWork() && isLast && hasCollected && !c[0][0].has("exit"): // its failure has counted so far
			parts = append(parts, text+collect)
		case !c.isWork():
			parts = append(parts, text)
		case c.then() == "&" && !isLast:
			parts = append(parts, fmt.Sprintf("%s & pid%d=$!", text, i+1))
			waits = append(waits, fmt.Sprintf("wait $pid%d"+collect, i+1))
		case isLast && !hasCollected, x.stopsAfter(c), !isLast && chains[i+1].is("exit"):
			parts = append(parts, text)
		default:
			if !isLast {
				x.found(sequenceCaveat)
			}
			parts = append(parts, text+collect)
		}
	}
	parts = append(parts, waits...)
	switch {
	case !collects(parts):
		return strings.Join(parts, "; ")
	case chains[len(chains)-1].is("exit 0"):
		parts = slices.DeleteFunc(parts, func(part string) bool { return part == "exit 0" })
	}
	return "rc=0; " + strings.Join(parts, "; ") + "; exit $rc"
}

// isVerdict reports whether the chain is there to decide the exit code, such as a test of the result.
func (c chain) isVerdict() bool { return len(c) == 1 && (c[0].isCondition() || c[0].fails()) }

const collect = " || rc=$?"

func collects(parts []string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.HasSuffix(part, collect) })
}

// stopsAfter reports whether the script ends with a failure if the chain fails.
func (x *corrector) stopsAfter(c chain) bool {
	last := c[len(c)-1]
	replacesShell := strings.HasPrefix(last[0].text, "exec ") && len(last) == 1
	return x.exitsOnError || replacesShell || len(c) > 1 && last.fails() && last.last().has("exit")
}

func (s stage) has(text string) bool {
	return slices.ContainsFunc(s.commands, func(c command) bool { return c.hasWord(text) })
}

var endsWithFailure = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(^|[;({] *)(false|exit( +[1-9]\d*)?)[ ;)}]*$`)
})

func (p pipeline) fails() bool { return endsWithFailure().MatchString(p.last().text) }

// chain corrects a chain whose work has a fallback after ||, or a condition before &&.
func (x *corrector) chain(c chain) string {
	work := slices.IndexFunc(c, pipeline.isWork)
	if work < 0 {
		return x.joined(c)
	}
	or := slices.IndexFunc(c[work:], func(p pipeline) bool { return p.then() == "||" })
	if or < 0 {
		return x.guarded(c, work, "", "")
	}
	main, fallback := c[:work+or+1], c[work+or+1:]
	last := fallback[len(fallback)-1]
	isRetry := last.last().text == main[len(main)-1].last().text
	if last.fails() || last.isCondition() || main[len(main)-1].isCondition() || isRetry {
		return x.joined(c)
	}

	x.found(fallbackCaveat)
	if fallback.is("true", ":", "/bin/true", "exit 0") {
		return x.guarded(main, work, "", "")
	}
	text := fallback.text()
	return x.guarded(main, work, " || (rc=$?; "+text+"; exit $rc)", "; else "+text)
}

// guarded returns a chain with its conditions in an if. onFailure follows the work, and otherwise is the if's else, or "".
func (x *corrector) guarded(c chain, work int, onFailure, otherwise string) string {
	first := slices.IndexFunc(c[:work], pipeline.isCondition)
	hadFallback := c.then() == "||" // a false condition has led there, and not to the exit code 1
	if first < 0 || !hadFallback && x.acceptsOne {
		return x.joined(c) + onFailure
	}
	body := work
	for !c[body-1].isCondition() {
		body--
	}
	skipsWithOne := c[body-1].then() == "&&" && c[work-1].then() == "&&"
	if !skipsWithOne {
		return x.joined(c) + onFailure
	}
	if !hadFallback {
		x.found(conditionCaveat)
	}
	if otherwise == "" {
		return x.skipping(c, body, onFailure)
	}
	before := ""
	if first > 0 && c[first-1].then() == "||" {
		first = 0
	}
	if first > 0 {
		before = c[:first].text() + " " + c[first-1].then() + " "
	}
	return before + "if " + c[first:body].text() + "; then " + x.joined(c[body:]) + onFailure + otherwise + "; fi"
}

// skipping returns a chain that succeeds without its body if a condition is false. It still fails if a condition has
// an error, or if another command before the body fails. c[body-1] is a condition, and && follows it.
func (x *corrector) skipping(c chain, body int, onFailure string) string {
	afterOr := 0 // earlier commands don't decide the exit code
	for i, p := range c[:body] {
		if p.then() == "||" {
			afterOr = i + 1
		}
	}
	first := afterOr + slices.IndexFunc(c[afterOr:body], pipeline.isCondition)
	code, end := c[first].falseCode(), first+1
	for end < body && c[end].isCondition() && c[end].falseCode() == code {
		end++
	}

	text := "if " + c[:end].text()
	if first > afterOr {
		text = c[:first].text() + " && if " + c[first:end].text()
	}
	if end < body {
		text += "; then " + x.skipping(c[end:], body-end, onFailure)
	} else {
		text += "; then " + x.joined(c[body:]) + onFailure
	}
	if code != "" {
		text += "; else [ $? = " + code + " ]"
	}
	return text + "; fi"
}

// text returns the chain as it is written, without the operator at its end.
func (c chain) text() string {
	return join(slices.Concat(c...), func(s stage) string { return s.text })
}

func join(stages []stage, textOf func(stage) string) string {
	var words []string
	for _, s := range stages {
		words = append(words, textOf(s), s.then)
	}
	return strings.Join(words[:len(words)-1], " ")
}

// skipCode is the exit code of flock for a skipped run, where 0 would start the commands after &&. The job's own
// failure with this code would count as a skip, so it is one that neither sysexits.h, a signal nor systemd uses.
const skipCode = "199"

// joined returns the chain with each of its pipelines corrected.
func (x *corrector) joined(c chain) string {
	var words []string
	skips := false
	for i, p := range c {
		onSkip := "0"
		if p.then() == "&&" && i < len(c)-1 {
			onSkip = skipCode
		}
		text := x.pipeline(p, onSkip)
		skips = skips || strings.Contains(text, "flock -E "+skipCode) && !strings.Contains(chain{p}.text(), "flock -E ")
		words = append(words, text, p.then())
	}
	text := strings.Join(words[:len(words)-1], " ")
	if skips {
		text += " || [ $? = " + skipCode + " ]"
	}
	return text
}

func (x *corrector) pipeline(p pipeline, onSkip string) string {
	if !p.isWork() {
		return chain{p}.text()
	}
	hidesWork := slices.ContainsFunc(p[:len(p)-1], stage.isWork)
	isFilter := func(s stage) bool { return s.start != p[0].start && len(s.commands) == 1 && s.commands[0].isGrep() }
	switch {
	case isFilter(p.last()), x.hasPipefail && slices.ContainsFunc(p, isFilter):
		x.found(filterCaveat)
	case hidesWork && !x.hasPipefail:
		x.found(pipeCaveat)
	}
	needsPipefail := hidesWork && !x.hasPipefail
	x.needsPipefail = x.needsPipefail || needsPipefail

	return join(p, func(s stage) string {
		stopsReading := needsPipefail && s.start != p[0].start && s.commands[0].name() == "head"
		switch {
		case isFilter(s) && (needsPipefail || x.hasPipefail || s.start == p.last().start):
			return x.filter(s)
		case stopsReading: // the work would fail with SIGPIPE
			return "{ " + s.text + " && cat >/dev/null; }"
		case len(s.commands) > 1:
			return x.group(s)
		}
		return x.command(s, onSkip)
	})
}

// filter returns a grep that succeeds without a match, and still fails after an error.
func (x *corrector) filter(s stage) string {
	if x.acceptsOne {
		return "{ " + s.text + " || [ $? = 1 ] || exit 2; }"
	}
	return "{ " + s.text + " || [ $? = 1 ]; }"
}

func (x *corrector) group(s stage) string {
	parts := groupParts().FindStringSubmatch(s.text)
	if parts == nil || branches().MatchString(s.text) {
		return s.text
	}
	x.depth++
	body := x.list(parts[2])
	x.depth--
	needsSubshell := body != parts[2] && strings.HasSuffix(body, "exit $rc") && parts[1][0] != '('
	if needsSubshell {
		body = "(" + body + ")"
	}
	return parts[1] + body + parts[3]
}

// command corrects a simple command. It edits from the end to the start, so that the positions of the words stay valid.
func (x *corrector) command(s stage, onSkip string) string {
	c := s.commands[0]
	type edit struct {
		start, end int
		text       string
	}
	var edits []edit
	raw := func(w word) string { return s.text[w.start-s.start : w.end-s.start] }

	for _, w := range c.outputs {
		before := strings.TrimRight(s.text[:w.start-s.start], blanks)
		arrows := strings.TrimRight(before, ">")
		if strings.HasSuffix(arrows, "&") && x.env.hasDash() {
			x.found(dashCaveat)
			edits = append(edits, edit{s.start + len(arrows) - 1, w.end, before[len(arrows):] + raw(w) + " 2>&1"})
		}
	}
	flock, skips := c.skippingFlock()
	if skips && !x.acceptsOne {
		x.found(ownLockCaveat)
		edits = append(edits, edit{flock.end, flock.end, " -E " + onSkip})
	}
	shell, script, inner := x.innerShell(c)
	code, isPlain := "", false
	if inner != nil {
		code, isPlain = unquotedScript(raw(script))
	}
	if isPlain {
		corrected, needsBash := inner.script(code)
		switch {
		case corrected == code:
		case needsBash && shell.text != "":
			edits = append(edits, edit{shell.start, shell.end, "bash"}, edit{script.start, script.end, singleQuoted(corrected)})
		case needsBash:
			edits = append(edits, edit{script.start, script.end, singleQuoted(inBash(corrected))})
		default:
			edits = append(edits, edit{script.start, script.end, singleQuoted(corrected)})
		}
	}

	slices.SortFunc(edits, func(a, b edit) int { return cmp.Compare(b.start, a.start) })
	text := s.text
	for _, e := range edits {
		text = text[:e.start-s.start] + e.text + text[e.end-s.start:]
	}
	return text
}

func inBash(script string) string { return "bash -c " + singleQuoted(script) }

// skippingFlock returns the word flock, if it starts a command and gives up with the exit code 1.
func (c command) skippingFlock() (flock word, skips bool) {
	programs := c.programs()
	at := slices.IndexFunc(programs, func(w word) bool { return nameOf(w) == "flock" })
	if at < 0 || c.isCondition() {
		return word{}, false
	}
	for _, w := range c.words[slices.Index(c.words, programs[at])+1:] {
		isBeyond := at+1 < len(programs) && w == programs[at+1] || w.text == "-c"
		switch {
		case isBeyond:
			return programs[at], skips
		case flockSetsCode().MatchString(w.text):
			return word{}, false
		}
		skips = skips || flockGivesUp().MatchString(w.text)
	}
	return programs[at], skips
}

var (
	flockGivesUp = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(-[xesoF]*[nw]|--(nb|nonblock|wait|timeout))`)
	})
	flockSetsCode = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(-[xesoFn]*E|--conflict-exit-code)`)
	})
)

// innerShell returns the shell and the script of a command such as sh -c SCRIPT, and that shell's environment, or nil.
// With flock -c, the shell is the one in SHELL, and its word is zero.
func (c command) innerShell(outer *environment) (shell, script word, env *environment) {
	programs := c.programs()
	at := slices.IndexFunc(c.words, func(w word) bool { return shortSwitches().MatchString(w.raw) && strings.HasSuffix(w.raw, "c") })
	if len(programs) == 0 || at < 0 || at == len(c.words)-1 {
		return shell, script, nil
	}
	env = outer
	for _, w := range c.words[:at] {
		if name, isShell := strings.CutPrefix(w.text, "SHELL="); isShell {
			env = env.with("SHELL", name)
		}
	}
	if c.name() != "flock" {
		shell = programs[len(programs)-1]
		env = env.with("SHELL", shell.text)
	}
	if !env.hasPOSIXShell() || shell.start > c.words[at].start {
		return shell, script, nil
	}
	runsFile := shell.text != "" && !strings.HasPrefix(c.words[slices.Index(c.words, shell)+1].raw, "-")
	if runsFile { // the -c is an argument of that file
		return shell, script, nil
	}
	return shell, c.words[at+1], env
}

// innerShell is that of the command, with a corrector for the script, or nil.
func (x *corrector) innerShell(c command) (shell, script word, inner *corrector) {
	shell, script, env := c.innerShell(x.env)
	if env == nil {
		return shell, script, nil
	}
	options := command{words: c.words[:slices.Index(c.words, script)]}
	inner = &corrector{env: env, caveats: x.caveats, acceptsOne: x.acceptsOne, depth: x.depth + 1}
	inner.exitsOnError, inner.hasPipefail = shell.text != "" && options.hasSwitch("e"), options.hasWord("pipefail")
	return shell, script, inner
}

// plainlyQuoted matches a word in quotes in which the outer shell expands nothing.
var plainlyQuoted = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^'((?:[^']|'\\'')*)'$|^"([^"$\\\x60]*)"$`)
})

func unquotedScript(raw string) (code string, ok bool) {
	match := plainlyQuoted().FindStringSubmatch(raw)
	if match == nil {
		return "", false
	}
	return strings.ReplaceAll(match[1], `'\''`, "'") + match[2], true
}
