package jobs

// HowToAdd tells an operator who misses a job how a key becomes one.
const HowToAdd = "A key becomes a job when it runs with --watch-only, --schedule, --once-per, --cooldown, --overdue, " +
	`--warn-after or --alert-after. "ticketing crontab wrap --install" does that for each crontab entry.`
