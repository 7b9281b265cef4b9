package cli

import "github.com/ticketing-io/ticketing/internal/clientlib/clientfile"

// CredentialsFileEnv is the variable of the setting admin.credentials_file.
const CredentialsFileEnv = "TICKETING_ADMIN_CREDENTIALS_FILE"

// TokenEnv is the environment variable that contains the client token.
const TokenEnv = "TICKETING_TOKEN"

// ClientEnv are the environment variables of the commands that acquire, renew or release locks.
var ClientEnv = []EnvVar{
	{clientfile.Env, "client.json with addresses, CA and client token; excludes the variables below"},
	{"TICKETING_ADDR", "server addresses as HOST:PORT, comma-separated"},
	{"TICKETING_TOKEN_FILE", "file that contains the client token"},
	{TokenEnv, "client token; ignored if a file is set"},
	{"TICKETING_CA", "PEM file with the CAs to trust; turns on TLS"},
	{"TICKETING_CLIENT_CERT", "with TLS: PEM file with the client certificate"},
	{"TICKETING_CLIENT_KEY", "with TLS: PEM file with the key of that certificate"},
}

// EnvVar is an environment variable with its description.
type EnvVar struct{ Name, Text string }

// TraceEnv are the environment variables with the caller's trace.
var TraceEnv = []EnvVar{
	{"TRACEPARENT", "W3C trace context that the server's spans join"},
	{"TRACESTATE", "W3C trace state that goes with it"},
}

// ZoneEnv are the environment variables of the commands that take --zone.
var ZoneEnv = []EnvVar{
	{"CRON_TZ", "with --schedule: time zone, unless --zone is set"},
	{"TZ", "time zone, unless --zone or CRON_TZ applies"},
}

// CredentialsEnv are the environment variables of the commands below "admin credential".
var CredentialsEnv = []EnvVar{{CredentialsFileEnv, "the server's file of admin credentials"}}

// CredentialEnv is the environment variable that contains the admin credential.
const CredentialEnv = "TICKETING_ADMIN_CREDENTIAL"

// AdminEnv are the environment variables of the commands that manage a server.
var AdminEnv = []EnvVar{
	{"TICKETING_ADMIN", "URL of the admin server"},
	{"TICKETING_ADMIN_CREDENTIAL_FILE", "file that contains the admin credential"},
	{CredentialEnv, "admin credential; ignored if a file is set"},
}

// JobEnv are the environment variables that run sets for its command.
var JobEnv = []EnvVar{
	{"TICKETING_KEY", "key of the lock"},
	{"TICKETING_FENCE", "fencing token, a decimal number"},
	{"TICKETING_DEADLINE", "with --timeout: time at which run stops the command, RFC 3339 in UTC with milliseconds"},
	{"TICKETING_TICK", "with --schedule: tick that the run counts for, RFC 3339 in the schedule's zone"},
	{HoldingEnv, "fencing tokens of this run and the enclosing ones, comma-separated, for deadlock detection"},
}

// HoldingEnv is the environment variable with the fencing tokens of the enclosing runs.
const HoldingEnv = "TICKETING_HOLDING"
