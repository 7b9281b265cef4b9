package label

import (
	"regexp"
	"strings"
	"sync"
)

const (
	// publicScripts are the only parts of a URL's path that a label has. Any other could be a token.
	publicScripts = "cron.php wp-cron.php"
	// dataOptions have a value that isn't the command's target, even if it is a URL.
	dataOptions = "-A -b -d -e -F -H -u -x --data --data-raw --data-urlencode --header --password --post-data --proxy --referer --token --user"
)

var (
	// plainURL has the host and the path as groups. It allows no @ after the host, which would then be a part of a password.
	plainURL = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(
			`^(?:https?|s?ftp|rsync|s3|gs|postgres|postgresql|mysql|mongodb|redis)://` +
				`(?:[^/?#]*@)?([A-Za-z0-9.-]+)(?::\d+)?(/[^?#@]*)?(?:[?#][^@]*)?$`)
	})
	// randomName matches a part of a host that may be a token, as some receivers of webhooks have them.
	randomName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`[^.]{25,}|[^.]*\d[A-Za-z]+\d[^.]*|[^.]*[A-Z][^.]*`)
	})
)

// target returns the host of the first URL among the arguments, with the name of its script if that is well known.
func target(args []string) []string {
	for i, arg := range args {
		url := plainURL().FindStringSubmatch(strings.TrimPrefix(arg, "--url="))
		isData := i > 0 && has(dataOptions, args[i-1])
		if url == nil || isData {
			continue
		}
		host := randomName().ReplaceAllString(url[1], "*")
		script := url[2][strings.LastIndexByte(url[2], '/')+1:]
		if has(publicScripts, script) {
			return []string{host, script}
		}
		return []string{host}
	}
	return nil
}
