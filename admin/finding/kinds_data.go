package finding

import (
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
)

const (
	restoreBackup = "restore the last backup from before the loss: `ticketing snapshot restore FILE`. That ends all " +
		"held locks, and none is granted for 250 s. To go on without the records instead: " +
		"`ticketing waive-grace-period " + apitypes.Waiver + "`"
	saveFirst = "Don't stop it yet. First save the state to a FILE outside that directory: " +
		"`ticketing snapshot save FILE`. If the directory was only moved or mounted over, put it back. Otherwise "
	maybeTypo    = "Either the client sent a fencing token with a typo, which is harmless, or the server has lost "
	endsAfterDay = " The warning ends 24 hours after the last request."
)

// The kinds about a node's data, with their cases.
var (
	LostRecords = add(Kind{
		Name: "lost_records", Code: apitypes.KindLostRecords, Level: Degraded, Notifies: true, AllowsRestart: true,
		Words: Words{
			Title: "Data loss", Topic: explain.LostRecords,
			Says: "the job records, pauses and cooldowns from before {at} are lost, because the data directory was " +
				"empty; {backup}",
			Advice: "Jobs can run again or despite a pause, and missed runs are not reported. If a mount is missing, " +
				"stop the server, wait 250 s for its locks to expire, and mount it. If the data is gone for good, " +
				restoreBackup,
		},
	})
	StillWaiting = Words{
		Says: "the job records, pauses and cooldowns are missing, because the data directory is empty; {backup}",
		Advice: "After the wait, jobs can run again or despite a pause. If a mount is missing, stop the server and " +
			"mount it. If no server has the data, " + restoreBackup,
	}

	Displaced = add(Kind{Name: "data_directory", Level: Degraded, Notifies: true, Words: Words{
		Title: "Data directory changed", Topic: explain.Displaced,
		Says: "the data directory {dir} of {who} was deleted, emptied or replaced: " +
			"a restart loses its locks and records",
		Advice: saveFirst + "stop each server, move all but .granted and .displaced out of its directory, start it, " +
			"and run: `ticketing snapshot restore FILE`",
	}})
	WithIntactVoter = Words{Advice: saveFirst + replaceNode}

	DataIsBack = add(Kind{Name: "data_returned", Level: Degraded, Notifies: true, Words: Words{
		Title: "Earlier data is back", Topic: explain.LostRecords,
		Says: "{who} started without its data, and its data directory {dir} now has data again",
		Advice: "If that is the missing data, mount it on all nodes, stop them all, and then start them. They " +
			"continue with the earlier records after a grace period of 250 s. Runs since the empty start are " +
			"forgotten, so those jobs can run again.",
	}})

	Undone = add(Kind{Name: "restore_undone", Code: "restore_undone", Level: Warning, Notifies: true, Words: Words{
		Title: "Data rolled back", Topic: explain.Undone,
		Says: "a start on an empty data directory was undone at {at}: the data from before it is in use again",
		Advice: "If you copied this data here after a trial start that no client used, nothing is missing, and you " +
			"don't need to act. Otherwise, the job records, pauses and cooldowns since then are missing, so jobs can " +
			"run again. If you want this data, save a new backup. To return to the newer data, stop all nodes, " +
			"unmount or replace the older data on each, and start them. This warning ends after 24 hours.",
	}})
	ByCopy    = Words{Says: "the data was rolled back at {at}: the data directory is older than what was served before"}
	OfRestore = Words{Says: "a restore or recovery was undone at {at}: the data from before it is in use again"}

	LostGrants = add(Kind{Name: "lost_grants", Code: apitypes.KindLostGrants, Level: Advisory, Words: Words{
		Title: "Unknown locks in use", Topic: explain.LostGrants, Prefix: "lost grants: ",
		Says: "{count} requests since {first} referred to locks that the server has no record of; " +
			"the last was at {last}, for the key {key}, from {client}",
		Advice: maybeTypo + "data through a restore, a recovery, an empty data directory or a rollback of its disk. " +
			"If data was lost, two holders may have overlapped, and jobs may have run twice. If you expected none of " +
			"this, check the data directory, and that this client has the right addresses." + endsAfterDay,
	}})
	OneLostGrant = Words{
		Says: "a request referred to a lock that the server has no record of, " +
			"at {last}, for the key {key}, from {client}",
	}
	InMemory = Words{
		Advice: maybeTypo + "its locks in a restart, because it keeps them in memory. After a restart, two holders " +
			"may have overlapped. To keep the locks, start it without --in-memory." + endsAfterDay,
	}

	// TokensAhead isn't a warning, because that would fail "status --strict" for up to years, and nobody could end it.
	TokensAhead = add(Kind{Name: "tokens_ahead", Code: "tokens_ahead", Level: Advisory, Words: Words{
		Title: "Fencing tokens ahead", Topic: explain.TokensAhead,
		Says: "the fencing tokens are {lead} ahead of the clock of {who}, which catches up at {at}",
		Advice: "A server has run with a fast clock, or this clock is slow: check the clocks. Locks work, and their " +
			"tokens still rise. But until then, tokens can repeat or fall if you return to a snapshot of the disks, " +
			"or empty a data directory without keeping .granted.",
	}})

	LowSpace = add(Kind{Name: "disk_space", Level: Warning, Notifies: true, Words: Words{
		Title: "Low disk space", Topic: explain.DiskSpace, Says: "{who} is low on disk space: {free} MiB free in {dir}",
		Advice: "Enlarge the disk, or delete files outside the data directory, until {enough} MiB are free. With " +
			"less than {reserve} MiB in its data directory, a server deletes its history files, and with a full " +
			"disk it stops serving.",
	}})

	BackupsStopped = add(Kind{
		Name: backups.KindStopped, Code: backups.KindStopped, Level: Warning, Notifies: true, Words: Words{
			Title: "Backups stopped", Topic: explain.Backups,
			Says: backups.StoppedText + ": the last one was stored at {at}",
			Advice: "Find out why \"ticketing snapshot save\" fails or no longer runs: see " +
				"\"systemctl status ticketing-backup.timer ticketing-backup\" on a node, or the backup CronJob in " +
				"Kubernetes. If you have ended the daily backups on purpose, run " +
				"\"ticketing snapshot stop-expecting\".",
		},
	})
	AuditFailing = add(Kind{Name: "audit_failing", Code: "audit_failing", Level: Warning, Notifies: true, Words: Words{
		Title: "Audit log fails", Topic: explain.Backups,
		Says: "{who} rejects backups and all other admin actions, because it cannot write to its audit log{error}",
		Advice: "Check the file in admin.audit_file: its directory, its owner and the free disk space. If it is " +
			"damaged, move it away, and don't let logrotate use copytruncate on it. Then save a backup, which also " +
			"ends this warning.",
	}})
)
