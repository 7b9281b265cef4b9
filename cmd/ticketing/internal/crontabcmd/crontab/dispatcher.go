package crontab

import (
	"regexp"
	"sync"
)

// dispatcher matches the commands that start whichever tasks of an application are due: those of Laravel, Symfony,
// Magento, WordPress, Drupal, Django, Moodle and Nextcloud.
var dispatcher = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\b(schedule:run|cron:run|cron event run|cron\.php|drush\b.* (core:)?cron|runcrons)\b`)
})

func (j *job) isDispatcher() bool { return dispatcher().MatchString(j.work()) }

// dispatcherNote returns a note if the line locks a dispatcher, or nil.
func (l *line) dispatcherNote() *Finding {
	j := l.job
	if j == nil || j.call == nil || j.call.err != nil || j.call.Watched || !j.isDispatcher() {
		return nil
	}
	return l.note("the entry locks a dispatcher that starts other tasks: "+
		"while one task runs, the dispatcher's next runs are skipped, along with the tasks that are due then",
		"Keep --watch-only in this entry, and lock each task in the application, such as with onOneServer() in Laravel.")
}
