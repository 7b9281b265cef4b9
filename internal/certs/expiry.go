package certs

// The cures, as sentences for hints.
const (
	Renew = `Renew the certificates. With a bundle: "ticketing generate renew", then "ticketing apply", ` +
		`or install.sh on each node if they have expired. Otherwise replace the files, and reload.`
	ReplaceCA = `Replace the CA, and give the new one to all clients. With a bundle: "ticketing generate rotate-ca".`
)
