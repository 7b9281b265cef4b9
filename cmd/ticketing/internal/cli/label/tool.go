package label

import (
	"path"
	"regexp"
	"strings"
	"sync"
)

// maxSubcommands is how many words of a tool's vocabulary a label has, as in "wp cron event run".
const maxSubcommands = 3

// tool is a program with subcommands.
type tool struct {
	options
	// vocabulary lists its subcommands. Without one, applications add their own, and its first argument is always one.
	vocabulary string
}

var (
	framework = tool{options: options{"-q -n -v --no-debug", "-e --env"}}
	django    = tool{}
	container = tool{compose.options,
		`builder compose container down exec image login network prune pull restart run start stop system up volume`}
	apt     = tool{options{"-q -y", "-o"}, "autoclean autoremove clean dist-upgrade update upgrade"}
	scripts = tool{options: options{"-s", "-C --prefix --cwd"}}
)

var tools = map[string]tool{
	"artisan": framework, "console": framework, "craft": framework, "magento": framework, "occ": framework, "yii": framework,
	"manage.py": django, "django-admin": django, "django": django,
	"docker": container, "docker-compose": container, "podman": container,
	"apt": apt, "apt-get": apt,
	"make": scripts, "npm": scripts, "pnpm": scripts, "yarn": scripts,

	"drush": {options: options{"-q -y", "-r -l --root --uri"}},
	"flask": {options: options{valued: "-A --app"}},
	"rails": {options: options{valued: "-e --environment"}},
	"rake":  {options: options{"-s -q --trace", "-f -C"}},

	"acme.sh":     {vocabulary: "--cron"},
	"aws":         {vocabulary: "cp create-snapshot ec2 ecr get-login-password rds rm s3 sync"},
	"borg":        {vocabulary: "check compact create prune"},
	"certbot":     {options{switches: "-q -n"}, "certonly renew"},
	"git":         {options{valued: "-C -c"}, "commit fetch gc pull push"},
	"gitlab-rake": {},
	"kubectl":     {vocabulary: "apply delete exec restart rollout scale"},
	"pgbackrest":  {vocabulary: "backup check expire"},
	"rclone":      {options{switches: "-q -v"}, "check copy delete move sync"},
	"restic":      {options{switches: "-q -v"}, "backup check forget prune"},
	"run-parts":   {options{switches: "--report"}, "cron.daily cron.hourly cron.monthly cron.weekly"},
	"systemctl":   {options{switches: "-q --user"}, "reload restart start stop try-restart"},
	"zpool":       {vocabulary: "scrub trim"},

	"wp": {options{switches: "--allow-root --skip-plugins --skip-themes"}, `action-scheduler cache check clean comment core cron db delete
		event export flush import language media optimize option plugin post regenerate rewrite run search-replace theme transient
		update user verify-checksums`},
}

var (
	// commandName matches lower-case words with separators, such as schedule:run or backup:s3, but no random text.
	commandName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^[a-z]{1,20}([:_-]([a-z]{1,20}|[a-z]{1,2}\d))*$`)
	})
	// rubyCall matches the start of the code for "rails runner", such as Invoice.send_all.
	rubyCall = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^((?:(?:[A-Z][a-z]+)+(?:::)?)+\.[a-z_]+!?)(?:$|[( .])`)
	})
)

// subcommands returns the arguments of a program that are certainly its subcommands.
func subcommands(name string, args []string) []string {
	t, isTool := tools[name]
	switch {
	case !isTool:
		return nil
	case t.vocabulary != "":
		return t.knownWords(args)
	}

	first, rest := t.operand(args)
	first, _, _ = strings.Cut(first, "[") // the arguments of a task
	if !commandName().MatchString(first) {
		return nil
	}
	second, _ := t.operand(rest)
	call := rubyCall().FindStringSubmatch(second)
	isRunner := name == "rails" && first == "runner"
	switch {
	case t == scripts && name != "make" && first == "run" && commandName().MatchString(second):
		return []string{first, second}
	case isRunner && call != nil:
		return []string{first, call[1]}
	case isRunner && strings.HasSuffix(nameOf(second), ".rb"):
		return []string{first, nameOf(second)}
	}
	return []string{first}
}

// operand returns the first argument after the known options, variables and site aliases, and those that follow it.
func (t tool) operand(args []string) (first string, rest []string) {
	for args = t.skip(args); len(args) > 0; args = t.skip(args[1:]) {
		if !assignment().MatchString(args[0]) && !strings.HasPrefix(args[0], "@") {
			return args[0], args[1:]
		}
	}
	return "", nil
}

// knownWords returns the first arguments as long as they are in the vocabulary. It passes over the word after an unknown option.
func (t tool) knownWords(args []string) (words []string) {
	for args = t.skip(args); len(args) > 0 && len(words) < maxSubcommands; args = t.skip(args[1:]) {
		word := strings.TrimPrefix(path.Clean(args[0]), "/etc/")
		hasValue := len(args) > 1 && !isOption(args[1])
		switch {
		case has(t.vocabulary, word):
			words = append(words, word)
		case !isOption(word):
			return words
		case hasValue:
			args = args[1:]
		}
	}
	return words
}
