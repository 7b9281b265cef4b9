package dashboards_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
)

var (
	emphasis = regexp.MustCompile(`(?:^|[^*])\*([^*\s][^*]*)\*(?:[^*]|$)`)
	quoted   = regexp.MustCompile("`([^`]+)`")
	typed    = regexp.MustCompile(`(?m)^ {4,}(ticketing [^#\n]+)`) // a command in a code block
	setting  = regexp.MustCompile(`^[a-z_]+(\.[a-z_]+)?$`)
	flag     = regexp.MustCompile(`--[a-z-]+`)
	// command matches a command and its optional subcommand.
	command = regexp.MustCompile(`^ticketing ([a-z-]+)(?: ([a-z-]+))?`)
)

// The dashboards and panels that the runbook names exist.
func TestRunbookNamesExistingPanels(t *testing.T) {
	exists := make(map[string]bool)
	for _, p := range panels(t) {
		exists[p.page] = true
		exists[p.name()] = true
	}
	text := strings.Join(strings.Fields(read(t, "RUNBOOK.md")), " ")
	found := emphasis.FindAllStringSubmatch(strings.ReplaceAll(text, "*, *", "*  *"), -1)
	if len(found) == 0 {
		t.Error("found no panels in the runbook")
	}
	for _, m := range found {
		if m[1] != "Italics" && !exists[m[1]] {
			t.Errorf("no such dashboard or panel: %q", m[1])
		}
	}
}

// The console explains a problem with locks or jobs best, so their entries send the reader there first.
func TestEntriesAboutLocksBeginWithTheConsole(t *testing.T) {
	aboutLocks := regexp.MustCompile(`Lock|Deadlock|Wait|Acquires|Admission|Refuses|Namespace|Expiry|Release|Job`)
	firstStep := regexp.MustCompile(`\*\*Check:\*\* Open the console's (\w+) page`)
	navigation := read(t, "../web/static/js/navigation.js")
	for _, entry := range strings.Split(read(t, "RUNBOOK.md"), "\n## Ticketing")[1:] {
		name, _, _ := strings.Cut(entry, "\n")
		if !aboutLocks.MatchString(name) {
			continue
		}
		page := firstStep.FindStringSubmatch(entry)
		if page == nil || !strings.Contains(navigation, "name: '"+page[1]+"'") {
			t.Errorf("Ticketing%s doesn't begin with a page of the console", name)
		}
	}
}

// The commands, flags and settings that the runbook names exist.
func TestRunbookNamesExistingCommandsAndSettings(t *testing.T) {
	commands := read(t, "../docs/reference/COMMANDS.md") + settings()
	documents := commands + read(t, "../docs/reference/METRICS.md")
	known := regexp.MustCompile(`^(queue|ticketing\.key)$`) // a span, and its attribute
	runbook := read(t, "RUNBOOK.md")
	for _, m := range append(quoted.FindAllStringSubmatch(runbook, -1), typed.FindAllStringSubmatch(runbook, -1)...) {
		text := m[1]
		if c := command.FindStringSubmatch(text); c != nil {
			_, section, ok := strings.Cut(commands, "\n## "+c[1]+"\n")
			section, _, _ = strings.Cut(section, "\n## ")
			// If the command has subcommands, the next word must be one. "jobs" also works without,
			// and the runbook uses "generate" alone as the name of all its subcommands.
			mayStandAlone := c[0] == "ticketing jobs" || text == "ticketing generate"
			if !mayStandAlone && strings.Contains(section, "\n### "+c[1]+" ") {
				ok = ok && strings.Contains(section, "\n### "+c[1]+" "+c[2]+"\n")
			}
			if !ok {
				t.Errorf("no such command: %q", text)
			}
			for _, f := range flag.FindAllString(text, -1) {
				if !strings.Contains(commands, "`"+f) {
					t.Errorf("%q: no such flag: %s", text, f)
				}
			}
		}
		if setting.MatchString(text) && !known.MatchString(text) && !regexp.MustCompile(`\b`+regexp.QuoteMeta(text)+`\b`).MatchString(documents) {
			t.Errorf("no such setting or label: %q", text)
		}
	}
}

// The runbook's links to sections and other documents work. They lead only to the manual, because
// a bundle's copy of the runbook names the console's pages instead.
func TestRunbookLinksWork(t *testing.T) {
	for _, m := range regexp.MustCompile(`\[(\w+)\]\(#(\w+)\)`).FindAllStringSubmatch(read(t, "RUNBOOK.md"), -1) {
		if m[2] != strings.ToLower(m[1]) || !strings.Contains(read(t, "RUNBOOK.md"), "\n## "+m[1]+"\n") {
			t.Errorf("the runbook has no section %s", m[2])
		}
	}
	for _, m := range regexp.MustCompile(`\]\(([^)#]+)(?:#([^)]*))?\)`).FindAllStringSubmatch(read(t, "RUNBOOK.md"), -1) {
		file, ok := strings.CutPrefix(m[1], "../docs/")
		if !ok {
			t.Errorf("the link %s doesn't lead to the manual, so it is dead in a bundle", m[1])
			continue
		}
		found := m[2] == ""
		for line := range strings.Lines(read(t, "../docs/"+file)) {
			if heading, ok := strings.CutPrefix(strings.TrimLeft(line, "#"), " "); ok && line[0] == '#' {
				name := strings.ToLower(strings.ReplaceAll(strings.TrimSpace(heading), " ", "-"))
				found = found || name == m[2]
			}
		}
		if !found {
			t.Errorf("%s has no section %s", m[1], m[2])
		}
	}
}

// settings returns the names and flags of all server settings.
func settings() string {
	var b strings.Builder
	for _, k := range config.Keys() {
		b.WriteString("`" + k.Name + "` `--" + k.Flag + "`\n")
	}
	return b.String()
}
