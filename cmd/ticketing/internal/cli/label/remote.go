package label

import "slices"

// containerTools are the programs whose subcommand exec leaves its work running when they are killed.
var containerTools = []string{"docker", "docker-compose", "podman", "kubectl"}

// IsRemote reports whether a command does its work through ssh, or through exec of Docker, Podman or kubectl. Killing
// such a command doesn't end that work.
//
// It looks through launchers such as sudo, and into a shell's script whose work is a single command.
func IsRemote(command []string) bool { return isRemote(command, 0) }

func isRemote(words []string, depth int) bool {
	words = withoutPrefix(words)
	if len(words) == 0 || depth > maxDepth {
		return false
	}
	name, args := nameOf(words[0]), words[1:]
	switch {
	case name == "ssh":
		return true
	case slices.Contains(containerTools, name):
		return isExec(name, args)
	case name == "ticketing" && slices.Contains(args, "--"): // a nested run
		return isRemote(args[slices.Index(args, "--")+1:], depth+1)
	}
	inner := launched(name, args)
	if inner.script != "" {
		return isRemote(onlyWork(inner.script), depth+1)
	}
	return isRemote(inner.command, depth+1)
}

// isExec reports whether the arguments of a container tool choose its subcommand exec.
func isExec(name string, args []string) bool {
	args = launchers[name].skip(args)
	switch {
	case len(args) == 0:
		return false
	case isOption(args[0]): // an unknown one, so the next word may be its value
		return isExec(name, args[1:]) || len(args) > 1 && !isOption(args[1]) && isExec(name, args[2:])
	case args[0] == "compose":
		return isExec("docker-compose", args[1:])
	case args[0] == "container":
		return isExec(name, args[1:])
	}
	return args[0] == "exec"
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
