package label

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// launcher is a program that starts another one, or a script.
type launcher struct {
	options
	operands int    // words before the program, such as a lock file or a container
	shell    string // the options whose value is a shell's script
	module   string // the options whose value is the name of what runs
	starts   start
}

// start says what a launcher's first other argument is.
type start uint8

const (
	aProgram   start = iota
	aFile            // a script for an interpreter
	maybeData        // a program, or an argument for an image's entry point
	aShellText       // the start of a script for a shell
	nothing
)

var (
	shellOption = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^-[eilux]*c$`) })
	moduleName  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-z_]+(\.[a-z_]+\d?)*$`) })
)

// launch is what a launcher starts: a command or a shell's script. It is zero if that isn't certain.
type launch struct {
	command []string
	script  string
}

// launched returns what a program starts with its arguments.
func launched(name string, args []string) launch {
	l, isLauncher := launchers[name]
	if !isLauncher {
		return launch{}
	}
	args = l.skip(args)
	if len(args) == 0 {
		return launch{}
	}
	sub := name + " " + args[0]
	_, hasSub := launchers[sub]
	if hasSub {
		return launched(sub, args[1:])
	}
	for range l.operands {
		if len(args) > 0 && !isOption(args[0]) {
			args = l.skip(args[1:])
		}
	}
	return l.launchOf(args)
}

// launchOf interprets the arguments after the launcher's options and operands.
func (l launcher) launchOf(args []string) launch {
	if len(args) == 0 {
		return launch{}
	}
	first, rest := args[0], args[1:]
	takesScript := has(l.shell, first) || l.shell != "" && shellOption().MatchString(first)
	isFile := isRecognized(first) || strings.HasPrefix(first, "/")
	switch {
	case takesScript && len(rest) > 0:
		return launch{script: rest[0]}
	case has(l.module, first) && len(rest) > 0 && (moduleName().MatchString(rest[0]) || isRecognized(rest[0])):
		return launch{command: rest}
	case isOption(first):
		return launch{}
	case l.starts == aShellText:
		return launch{script: strings.Join(args, " ")}
	case l.starts == aProgram, l.starts == aFile && isFile, l.starts == maybeData && isRecognized(first):
		return launch{command: args}
	}
	return launch{}
}

var (
	shell = launcher{options: options{"-e -i -l -u -x --login --noprofile --norc", "-o"}, shell: "-c", starts: aFile}

	compose = launcher{options: options{valued: "-f -p --file --project-name --project-directory --env-file --profile"}, starts: nothing}
	docker  = launcher{options: options{valued: "-H -c --host --context --config"}, starts: nothing}

	containerOptions = options{
		"-i -t -T -d --rm --init --interactive --tty --no-TTY --no-deps --detach --privileged --read-only",
		"-e -u -w -v -p -m --env --env-file --user --workdir --volume --volumes-from --mount --name --network --net --memory --cpus --pull",
	}
	containerExec = launcher{options: containerOptions, operands: 1}
	containerRun  = launcher{options: containerOptions, operands: 1, starts: maybeData}

	onlyWithSubcommand = launcher{starts: nothing}
)

// launchers has the programs that a label looks through. A name with spaces is a program with its subcommands.
var launchers = map[string]launcher{
	"sh": shell, "bash": shell, "dash": shell, "ash": shell, "ksh": shell, "mksh": shell, "zsh": shell,

	"java":   {options: options{"-server", "-D -X -cp -classpath"}, module: "-jar", starts: nothing},
	"node":   {options: options{"--no-warnings", "-r --require"}, starts: aFile},
	"perl":   {options: options{"-w -T", "-I"}, starts: aFile},
	"php":    {options: options{"-q -n -f", "-d -c --define"}, starts: aFile},
	"python": {options: options{"-u -B -E -I -O -s", "-W -X"}, module: "-m", starts: aFile},
	"ruby":   {options: options{"-w", "-I -r"}, starts: aFile},

	"Rscript": {options: options{switches: "--vanilla"}, starts: aFile},

	"chronic": {options: options{switches: "-e -v"}},
	"chrt":    {options: options{switches: "-i -b --idle --batch"}, operands: 1},
	"command": {},
	"cronic":  {},
	"env":     {options: options{"-i", "-u -C --unset --chdir"}},
	"envdir":  {operands: 1},
	"exec":    {},
	"flock": {options: options{"-n -x -e -s -o -F --nb --nonblock --exclusive", "-w -E --wait --timeout"}, operands: 1,
		shell: "-c --command"},
	"ionice":      {options: options{"-t", "-c -n --class --classdata"}},
	"nice":        {options: options{"-0 -1 -2 -3 -4 -5 -6 -7 -8 -9", "-n --adjustment"}},
	"nocache":     {},
	"nohup":       {},
	"run-one":     {},
	"runuser":     {options: options{"- -l", "-u -g -s"}, shell: "-c --command", starts: maybeData},
	"setsid":      {options: options{switches: "-w -f"}},
	"ssh":         {options: options{"-q -n -t -T -4 -6", "-i -p -o -l -F -J"}, operands: 1, starts: aShellText},
	"sshpass":     {options: options{"-e", "-p -f"}},
	"su":          {options: options{"- -l -m --login", "-s --shell"}, operands: 1, shell: "-c --command", starts: nothing},
	"sudo":        {options: options{"-n -E -H -i", "-u -g --user --group"}},
	"systemd-cat": {options: options{valued: "-t -p"}},
	"time":        {options: options{switches: "-p -v"}},
	"timeout":     {options: options{"--foreground --preserve-status", "-k -s --kill-after --signal"}, operands: 1},
	"xvfb-run":    {options: options{switches: "-a"}},

	"bundle": onlyWithSubcommand, "bundle exec": {},
	"rbenv": onlyWithSubcommand, "rbenv exec": {},
	"pipenv": onlyWithSubcommand, "pipenv run": {},
	"poetry": onlyWithSubcommand, "poetry run": {},
	"uv": onlyWithSubcommand, "uv run": {options: options{"--frozen --no-sync", "--project --directory"}},

	"docker": docker, "docker exec": containerExec, "docker run": containerRun,
	"podman": docker, "podman exec": containerExec, "podman run": containerRun,
	"docker compose": compose, "docker compose exec": containerExec, "docker compose run": containerRun,
	"docker-compose": compose, "docker-compose exec": containerExec, "docker-compose run": containerRun,

	"kubectl":      {options: options{valued: "-n --namespace --context --kubeconfig"}, starts: nothing},
	"kubectl exec": {options: options{"-i -t", "-n -c --namespace --container"}, operands: 1},
}

var (
	// keywords can stand in front of a program.
	keywords = strings.Fields("! { if then else elif while until do")
	// preparations are rarely the point of a line.
	preparations = strings.Fields(`. : [ [[ } cd date done echo eval exit export false fi for mkdir mountpoint on_ac_power pgrep pidof
		printf pushd read set sleep source test trap true ulimit umask unset wait which`)
	// asides are the programs that only handle the output of the work, or tidy up after it.
	asides = strings.Fields("awk bzip2 cat chmod chown grep gzip head logger mail mv pigz rm sed sort tail tee touch ts xz zstd")
	// plainTools are well-known programs without subcommands.
	plainTools = slices.Concat(asides, strings.Fields("curl find gpg mongodump mysql mysqldump pg_dump pg_dumpall psql rsync scp tar wget"))
)
