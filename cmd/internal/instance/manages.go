package instance

import (
	"fmt"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/config"
)

// CheckManages returns a warning for each credential that manages a namespace which the configuration doesn't have.
// That is not an error, so that a namespace can be removed before its users are changed.
func CheckManages(cfg *config.Config, credentials []access.Credential) (warnings config.Warnings) {
	var namespaces []string
	for _, n := range cfg.Namespaces {
		namespaces = append(namespaces, n.Prefix)
	}
	for _, c := range credentials {
		unknown := c.Manages.Unknown(namespaces)
		if unknown.IsZero() {
			continue
		}
		const text = "admin token %q gets no rights from %s in manages: use the exact prefix of a [[namespace]], or add one"
		warnings = append(warnings, config.Note{
			Key: "admin.credentials_file", Source: cfg.Admin.CredentialsFile, Text: fmt.Sprintf(text, c.Name, unknown),
		})
	}
	return warnings
}

// logManages logs the warnings of CheckManages.
func (c *console) logManages(cfg *config.Config, credentials []access.Credential) {
	for _, w := range CheckManages(cfg, credentials) {
		c.log.Warn(w.Text, "source", w.Source, "setting", w.Key)
	}
}
