package editor

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy"
)

// summary returns the lines of a preview. They are the generator's, except where those would name files, quote lists,
// or call a renamed token revoked.
func (d *draft) summary(c edit.Change) []string {
	switch c.Kind {
	case edit.FinishRotation:
		return []string{"REVOKE   the old client token " + c.Name}
	case edit.AddUser:
		return []string{"add      " + userText(c)}
	case edit.AddReceiver:
		return []string{"add      " + receiverText(c)}
	case edit.ChangeReceiver:
		return []string{"change   " + receiverText(c)}
	case edit.RemoveReceiver:
		return []string{"remove   receiver " + c.Name}
	}
	return deploy.Summarize(d.before, d.after)
}

func userText(c edit.Change) string {
	details := c.Role
	if len(c.Namespaces) > 0 {
		details += "; manages " + namespacesText(c.Namespaces)
	}
	return fmt.Sprintf("admin token %s (role %s)", c.Name, details)
}

func namespacesText(prefixes []string) string {
	var names []string
	for _, prefix := range prefixes {
		names = append(names, cmp.Or(prefix, "all other keys"))
	}
	return strings.Join(names, ", ")
}

func receiverText(c edit.Change) string {
	details := "all alerts"
	if len(c.Namespaces) > 0 {
		details = "jobs in " + namespacesText(c.Namespaces)
	}
	if len(c.To) > 0 {
		details += "; to " + strings.Join(c.To, ", ")
	}
	if c.From != "" {
		details += "; from " + c.From
	}
	if c.URL != "" || c.RoutingKey != "" {
		details += "; with a new secret"
	}
	return fmt.Sprintf("receiver %s (%s; %s)", c.Name, cmp.Or(c.Format, config.FormatSlack), details)
}

// warnings returns the consequences that the summary doesn't show.
func (d *draft) warnings(c edit.Change) []string {
	warnings := d.accessWarnings(c)
	for _, w := range d.after.Warnings {
		if path.Base(w.Field) == "ticketing.toml" { // accessWarnings covers the generator's warning about a former admin
			warnings = append(warnings, "In the bundle, "+w.Field+" "+w.Text)
		}
	}
	if d.spec.Target == "" && len(d.spec.Targets) == 0 {
		warnings = append(warnings, "If the nodes run straight from the bundle's directory, changing that bundle can undo this change. "+
			"Run ticketing generate pull DIR before you render it again.")
	}
	return warnings
}

// accessWarnings returns the consequences for a client or a user.
func (d *draft) accessWarnings(c edit.Change) []string {
	isAdmin := slices.ContainsFunc(d.spec.Admins, func(a deploy.Admin) bool { return a.Name == c.Name && a.Role == "admin" })
	switch {
	case d.rotatedUser(c) != "":
		return d.userRotationWarnings(d.rotatedUser(c))
	case c.Kind == edit.RemoveClient:
		return []string{"Programs that still use this token will lose their locks."}
	case c.Kind == edit.FinishRotation:
		return []string{"Programs that still use the old token will lose their locks."}
	case c.Kind == edit.RotateToken && d.isRotating(c.Name):
		return []string{"This replaces the new token of the unfinished rotation. Programs that already use it will lose their locks."}
	case c.Kind == edit.AddUser && c.Role == "admin":
		return []string{"This admin can use the console right away, and needs an operator certificate only for ticketing apply. " +
			"Create it with: " + certifyCommand}
	case c.Kind == edit.RemoveUser && isAdmin:
		return []string{"This admin may have kept a bundle or a download, with the client tokens and the receivers' secrets. " +
			`See "Revoke access when somebody leaves" in the manual.`}
	}
	return []string{}
}

// userRotationWarnings says what a user's new token ends, and what it doesn't.
func (d *draft) userRotationWarnings(user string) []string {
	if user == metricsUser {
		return []string{"Prometheus can't scrape the nodes until it has the new token."}
	}
	warnings := []string{"The old token stops working at once, and " + user + " is signed out."}
	if d.hasOperatorCertificate(user) {
		warnings = append(warnings, "This doesn't revoke the operator certificate of "+user+
			", which also gives full access. If its key may have leaked too, run: ticketing generate pull DIR && "+
			"ticketing generate rotate-token DIR "+edit.UserPrefix+user+" --ca-keys KEYS --apply")
	}
	return warnings
}

func (d *draft) isRotating(client string) bool {
	contents, err := d.before.Contents()
	return err == nil && slices.Contains(contents.Tokens, client+".new")
}
