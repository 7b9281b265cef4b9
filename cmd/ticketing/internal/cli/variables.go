package cli

import (
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// CredentialsFileEnv is the variable of the setting admin.credentials_file.
const CredentialsFileEnv = "TICKETING_ADMIN_CREDENTIALS_FILE"

// TokenEnv is the environment variable that contains the client token.
const TokenEnv = "TICKETING_TOKEN"

// ClientEnv are the environment variables of the commands that acquire, renew or release locks.
var ClientEnv = []EnvVar{
	{clientfile.Env, "path of a client.json file with the addresses, CA and client token; it can't be combined with the other variables in this list"},
	{"TICKETING_ADDR", "server addresses as HOST:PORT, comma-separated"},
	{"TICKETING_TOKEN_FILE", "file that contains the client token, the secret with which a client authenticates"},
	{TokenEnv, "the client token itself; ignored if a file is set"},
	{"TICKETING_CA", "PEM file with the CAs to trust; turns on TLS"},
	{"TICKETING_CLIENT_CERT", "with TLS: PEM file with the client certificate"},
	{"TICKETING_CLIENT_KEY", "with TLS: PEM file with the key of that certificate"},
}

// EnvVar is an environment variable with its description.
type EnvVar struct{ Name, Text string }

// TraceEnv are the environment variables with the caller's trace.
var TraceEnv = []EnvVar{
	{"TRACEPARENT", "W3C trace context; the server adds its spans to this trace"},
	{"TRACESTATE", "W3C trace state for that trace"},
}

// ZoneEnv are the environment variables of the commands that take --zone.
var ZoneEnv = []EnvVar{
	{"CRON_TZ", "time zone for --schedule, unless --zone is set"},
	{"TZ", "time zone, unless --zone or CRON_TZ applies"},
}

// CredentialsEnv are the environment variables of the commands below "admin credential".
var CredentialsEnv = []EnvVar{{CredentialsFileEnv, "the server's credentials file, which lists the admin tokens"}}

// ServeEnv are the environment variables of serve that aren't settings.
var ServeEnv = []EnvVar{
	{"GOGC", "tunes Go's garbage collector; without it, a server that stores a lot collects more often"},
	{config.ContainerEnv, "the container image's default data directory; unless it is empty, the server insists on a mounted volume"},
}

// CredentialEnv is the environment variable that contains the admin credential.
const CredentialEnv = "TICKETING_ADMIN_CREDENTIAL"

// AdminEnv are the environment variables of the commands that manage a server.
var AdminEnv = []EnvVar{
	{"TICKETING_ADMIN", "URL of the server's console and admin API"},
	{"TICKETING_ADMIN_CREDENTIAL_FILE", "file that contains the admin token"},
	{CredentialEnv, "the admin token itself; ignored if a file is set"},
}

// JobEnv are the environment variables that run sets for its command.
var JobEnv = []EnvVar{
	{"TICKETING_KEY", "key of the lock"},
	{"TICKETING_FENCE", "the lock's fencing token, a number that grows with each new holder"},
	{"TICKETING_DEADLINE", "with --timeout: the time at which the command will be stopped, in RFC 3339 format, in UTC with milliseconds"},
	{"TICKETING_TICK", "with --schedule: the time for which this run was scheduled, in RFC 3339 format and the schedule's time zone"},
	{HoldingEnv, "comma-separated fencing tokens of this run and of any runs that it is nested in; Ticketing uses them to detect deadlocks"},
}

// HoldingEnv is the environment variable with the fencing tokens of the enclosing runs.
const HoldingEnv = "TICKETING_HOLDING"
