package label

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

var (
	// containerTools are the programs whose subcommand exec leaves its work running when they are stopped.
	containerTools = []string{"docker", "docker-compose", "podman", "podman-compose", "kubectl"}
	// attachedSubcommands are those of their subcommands that wait for a container. Except in kubectl, they pass on
	// SIGTERM, which they can't do with SIGKILL.
	attachedSubcommands = []string{"run", "start", "up"}
)

// IsRemote reports whether a command does its work through ssh or in a container, so that a signal to the command
// doesn't end that work.
//
// It looks through launchers such as sudo, and into a shell's script whose work is a single command.
func IsRemote(command []string) bool { return remoteCheck{readsScripts: true}.isRemote(command, 0) }

// IsRemoteProcess is IsRemote for the arguments of a running process. killed means that its signal is SIGKILL.
//
// It doesn't look into a shell's script, whose programs are processes of their own, with their variables expanded.
func IsRemoteProcess(argv []string, killed bool) bool {
	return remoteCheck{killed: killed}.isRemote(argv, 0)
}

type remoteCheck struct{ readsScripts, killed bool }

func (c remoteCheck) isRemote(words []string, depth int) bool {
	words = withoutPrefix(words)
	if len(words) == 0 || depth > maxDepth {
		return false
	}
	name, args := nameOf(words[0]), words[1:]
	switch {
	case name == "ssh":
		return startsWork(args)
	case slices.Contains(containerTools, name):
		isAttached := func(sub string) bool { return hasSubcommand(name, args, sub) }
		losesSignal := c.killed || name == "kubectl"
		return hasSubcommand(name, args, "exec") || losesSignal && slices.ContainsFunc(attachedSubcommands, isAttached)
	case name == "ticketing" && slices.Contains(args, "--"): // a nested run
		return c.isRemote(args[slices.Index(args, "--")+1:], depth+1)
	}
	inner := launched(name, args)
	if inner.script != "" {
		return c.readsScripts && c.isRemote(onlyWork(inner.script), depth+1)
	}
	return c.isRemote(inner.command, depth+1)
}

// hasSubcommand reports whether the arguments of a container tool choose its subcommand sub.
func hasSubcommand(name string, args []string, sub string) bool {
	args = launchers[name].skip(args)
	switch {
	case len(args) == 0:
		return false
	case isOption(args[0]): // an unknown one, so the next word may be its value
		mayHaveValue := len(args) > 1 && !isOption(args[1])
		return hasSubcommand(name, args[1:], sub) || mayHaveValue && hasSubcommand(name, args[2:], sub)
	case args[0] == "compose":
		return hasSubcommand("docker-compose", args[1:], sub)
	case args[0] == "container":
		return hasSubcommand(name, args[1:], sub)
	}
	return args[0] == sub
}

// The letters of the options of ssh(1).
const (
	sshValued = "BDEFIJLOPQRSWbceilmopw"
	// sshWithoutCommand are for tunnels, shared connections, questions, and subsystems such as SFTP.
	sshWithoutCommand = "GNOQVWs"
)

// harmlessCommand matches the remote ends of transfers, which exit with their connection, and the commands that make a
// tunnel or keep one open.
var harmlessCommand = sync.OnceValue(func() *regexp.Regexp {
	const transfer = `rsync --server|scp( -\w+)* -[ft]|git[- ](upload|receive)-\w+|git-lfs-\w+|borg serve|` +
		`docker system dial-stdio`
	return regexp.MustCompile(`(^|[ /])(` + transfer + `)( |$)|^sleep \w+$|^nc( \S+){2,4}$`)
})

// startsWork reports whether ssh runs a command or a shell that can outlive the connection. Options may also follow the
// host.
func startsWork(args []string) bool {
	before, args := sshOptions(args)
	after, command := sshOptions(args[min(1, len(args)):])
	hasNoCommand := strings.ContainsAny(before+after, sshWithoutCommand)
	return !hasNoCommand && !harmlessCommand().MatchString(strings.Join(command, " "))
}

// sshOptions returns the letters of the options that begin args, and the words after those.
func sshOptions(args []string) (letters string, rest []string) {
	for len(args) > 0 && isOption(args[0]) {
		word := args[0][1:]
		args = args[1:]
		valued := strings.IndexAny(word, sshValued)
		if valued < 0 {
			letters += word
			continue
		}
		letters += word[:valued+1]
		if valued == len(word)-1 {
			args = args[min(1, len(args)):]
		}
	}
	return letters, args
}

// onlyWork returns the command that does the work of a script, or nil if there are several.
func onlyWork(script string) (work []string) {
	for _, c := range split(script) {
		words := withoutPrefix(c.words)
		switch {
		case len(words) == 0, isPreparation(words):
		case work == nil:
			work = words
		case c.after != "||" && !slices.Contains(asides, nameOf(words[0])):
			return nil
		}
	}
	return work
}
