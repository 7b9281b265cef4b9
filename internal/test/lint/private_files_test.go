package lint

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// privateOutput matches a command that redirects a token, a backup or a support archive into a file.
var privateOutput = regexp.MustCompile(
	`(credential add|openssl rand|snapshot save -|snapshot export|support --output -).* >`)

// directOutput matches a command whose stdout is the file itself, so that the program can protect it.
var directOutput = regexp.MustCompile(`^ +(sudo )?ticketing [^|;&]*$`)

// exposingCommands returns the indented commands that write private output before their block has set a umask.
func exposingCommands(text string) (commands []string) {
	text = strings.NewReplacer("\\\n", "", "> /dev/null", "").Replace(text)
	hasUmask := false
	for _, line := range strings.Split(text, "\n") {
		isCommand := strings.HasPrefix(line, "    ")
		hasUmask = isCommand && (hasUmask || strings.TrimSpace(line) == "umask 077")
		isProtected := hasUmask || strings.Contains(line, "(umask 077") || directOutput.MatchString(line)
		if isCommand && !isProtected && privateOutput.MatchString(line) {
			commands = append(commands, strings.TrimSpace(line))
		}
	}
	return commands
}

// The shell creates a redirected file, so with the usual umask every user of the machine could read it.
// The program can't prevent that from behind a pipe, ssh or a container.
func TestExamplesKeepPrivateOutputFromOtherUsers(t *testing.T) {
	t.Parallel()
	const sample = `
    umask 077
    ssh a ticketing admin credential add a > a

    (umask 077; ssh b ticketing snapshot save - > b)
    ticketing snapshot save - > b
    ssh b ticketing snapshot export /backup > /dev/null
    ticketing snapshot export /backup | gzip >/var/c
    ssh d ticketing support --output - \
      > d`
	want := []string{"ticketing snapshot export /backup | gzip >/var/c", "ssh d ticketing support --output -       > d"}
	got := exposingCommands(sample)
	if !slices.Equal(got, want) {
		t.Fatalf("commands of the sample: got %q, want %q", got, want)
	}

	for _, f := range tree(t) {
		isDocument := strings.HasSuffix(strings.TrimSuffix(f.path, ".tmpl"), ".md")
		if !isDocument || strings.Contains(f.path, "testdata/") {
			continue
		}
		for _, command := range exposingCommands(string(f.text)) {
			t.Errorf("%s: other users could read the output of %q: write (umask 077; COMMAND)", f.path, command)
		}
	}
}
