package editor

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

const (
	// metricsUser is the user that a bundle generates for Prometheus.
	metricsUser = "prometheus"
	// certifyCommand gives each admin an operator certificate.
	certifyCommand = "ticketing generate pull DIR && ticketing generate render DIR --ca-keys KEYS --apply"
)

// draft is a change that exists only in memory.
type draft struct {
	options       deploy.Options
	before, after *deploy.Bundle
	spec          deploy.Spec // of before

	revision    revision.Revision
	description []byte
	secret      *edit.Secret // may be nil
}

// draft makes a change to a description. Its error is an *answer.Problem.
func (e *Editor) draft(base []byte, c edit.Change) (_ *draft, err error) {
	defer func() { err = explained(err) }()
	d := &draft{options: deploy.Options{Version: e.Version}}
	d.spec, err = specIfEditable(base)
	if err != nil {
		return nil, err
	}
	d.before, err = e.pull(base)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(d.checkTarget(c), d.checkNamespaces(c.Namespaces)); err != nil {
		return nil, err
	}
	changed, err := d.render(c)
	if err != nil {
		return nil, err
	}

	d.after = changed.Bundle
	files, err := e.ownFiles(d.after)
	if err != nil {
		return nil, err
	}
	d.description = files[description.File]
	d.revision, err = d.after.Revision()
	if err != nil {
		return nil, err
	}
	d.secret, err = d.newSecret(c)
	return d, err
}

// explained turns the generator's error into an answer. It leaves out the positions in cluster.toml, which the admin can't see.
func explained(err error) error {
	if _, isAnswer := errors.AsType[*answer.Problem](err); isAnswer || err == nil {
		return err
	}
	faults, ok := errors.AsType[deploy.Faults](err)
	if !ok {
		return rejected(err.Error(), "")
	}
	var texts []string
	for _, f := range faults {
		texts = append(texts, f.Text)
	}
	return rejected(strings.Join(texts, "; "), "")
}

// checkTarget refuses the changes that the generator would take for something else, or that need a private key.
func (d *draft) checkTarget(c edit.Change) error {
	isClient := slices.Contains(d.spec.Clients, deploy.Client{Name: c.Name})
	isUser := slices.ContainsFunc(d.spec.Admins, func(a deploy.Admin) bool { return a.Name == c.Name })
	rotates := c.Kind == edit.RotateToken || c.Kind == edit.FinishRotation
	rotatesUser := d.rotatedUser(c) != ""
	hasCertificates := d.spec.ClientTLS.ClientCertificates
	command := "Run: ticketing generate pull DIR && ticketing generate " + c.Kind + " DIR " + display.ShellWord(c.Name)
	switch {
	case c.Kind == edit.AddClient && isClient, c.Kind == edit.AddUser && isUser:
		return fmt.Errorf("the name %q is already in use", c.Name)
	case c.Kind == edit.AddUser && c.Name == access.ScreenName:
		return fmt.Errorf("the name %q is reserved for an appliance's sign-in code", c.Name)
	case rotatesUser:
	case rotates && !isClient, c.Kind == edit.RemoveUser && !isUser:
		name := strings.TrimPrefix(c.Name, edit.UserPrefix)
		return fmt.Errorf("%s doesn't list %.80q, so the console can't change it", deploy.SpecFile, name)
	case c.Kind == edit.RemoveUser && d.isLastOperator(c.Name):
		return rejected(c.Name+" has the only operator certificate, without which nobody could run ticketing apply",
			"To end a leaked admin token, rotate it instead. To remove the user, first give the other admins "+
				"certificates: "+certifyCommand)
	case c.Kind == edit.RemoveClient && isClient && len(d.spec.Clients) == 1:
		return rejected("a cluster needs at least one client", "Add another client first.")
	case c.Kind == edit.AddClient && hasCertificates:
		return rejected("a new client needs a certificate, and the nodes don't have the CA's key", command+" --ca-keys KEYS --apply")
	case c.Kind == edit.RotateToken && hasCertificates:
		return rejected("the new "+clientfile.Name+" needs the client's key, which the nodes don't have", command+" --apply")
	}
	return nil
}

// rotatedUser returns the user whose token a change replaces, or "". Without edit.UserPrefix, a client comes first.
func (d *draft) rotatedUser(c edit.Change) string {
	name := strings.TrimPrefix(c.Name, edit.UserPrefix)
	isClient := slices.Contains(d.spec.Clients, deploy.Client{Name: c.Name})
	isUser := slices.ContainsFunc(d.spec.Admins, func(a deploy.Admin) bool { return a.Name == name })
	isMetricsUser := name == metricsUser && (d.spec.Metrics == nil || *d.spec.Metrics)
	if c.Kind == edit.RotateToken && !isClient && (isUser || isMetricsUser) {
		return name
	}
	return ""
}

func (d *draft) hasOperatorCertificate(user string) bool {
	return d.before.File(path.Join("admins", user, "operator.pem")) != nil
}

// isLastOperator reports whether there are other admins, but only this one has an operator certificate.
func (d *draft) isLastOperator(user string) bool {
	isOtherAdmin := func(a deploy.Admin) bool { return a.Name != user && a.Role == "admin" }
	isOtherOperator := func(a deploy.Admin) bool { return isOtherAdmin(a) && d.hasOperatorCertificate(a.Name) }
	hasUncertifiedColleagues := slices.ContainsFunc(d.spec.Admins, isOtherAdmin) &&
		!slices.ContainsFunc(d.spec.Admins, isOtherOperator)
	return hasUncertifiedColleagues && d.hasOperatorCertificate(user)
}

// checkNamespaces refuses unknown prefixes. The generator would create a namespace, which can shut out running jobs.
func (d *draft) checkNamespaces(prefixes []string) error {
	contents, err := d.before.Contents()
	if err != nil {
		return err
	}
	for _, prefix := range prefixes {
		exists := slices.ContainsFunc(contents.Namespaces, func(n config.Namespace) bool { return n.Prefix == prefix })
		if !exists && prefix != "" { // a receiver uses "" for the keys outside all namespaces
			return rejected(fmt.Sprintf("no namespace has the prefix %.80q", prefix), "Add it to "+deploy.SpecFile+" first.")
		}
	}
	return nil
}

func (d *draft) render(c edit.Change) (deploy.Change, error) {
	receiver := deploy.Receiver{
		Name: c.Name, Format: cmp.Or(c.Format, config.FormatSlack), URL: strings.TrimSpace(c.URL),
		RoutingKey: strings.TrimSpace(c.RoutingKey), Namespaces: c.Namespaces, To: c.To, From: c.From,
	}
	if user := d.rotatedUser(c); user != "" {
		return deploy.RotateToken(d.before, edit.UserPrefix+user, d.options)
	}
	switch c.Kind {
	case edit.AddClient:
		return deploy.AddClient(d.before, deploy.Client{Name: c.Name}, c.Namespaces, d.options)
	case edit.RotateToken:
		return deploy.RestartRotation(d.before, c.Name, d.options)
	case edit.FinishRotation:
		return deploy.FinishToken(d.before, c.Name, d.options)
	case edit.RemoveClient:
		return deploy.RemoveClient(d.before, c.Name, d.options)
	case edit.AddUser:
		user := deploy.Admin{Name: c.Name, Role: c.Role}
		if len(c.Namespaces) > 0 {
			user.Manages = &c.Namespaces
		}
		return deploy.AddAdmin(d.before, user, d.options)
	case edit.RemoveUser:
		return deploy.RemoveAdmin(d.before, c.Name, d.options)
	case edit.AddReceiver:
		return deploy.AddReceiver(d.before, receiver, d.options)
	case edit.ChangeReceiver:
		return deploy.ChangeReceiver(d.before, receiver, d.options)
	case edit.RemoveReceiver:
		return deploy.RemoveReceiver(d.before, c.Name, d.options)
	}
	return deploy.Change{}, fmt.Errorf("unknown kind of change %.40q", c.Kind)
}

// newSecret returns the credential that a change has created, or nil.
func (d *draft) newSecret(c edit.Change) (*edit.Secret, error) {
	secretIn := func(b *deploy.Bundle, parts ...string) *edit.Secret {
		file := path.Join(parts...)
		return &edit.Secret{File: path.Base(file), Text: string(b.File(file))}
	}
	user := d.rotatedUser(c)
	switch {
	case c.Kind == edit.AddClient:
		return secretIn(d.after, "clients", c.Name, clientfile.Name), nil
	case user == metricsUser:
		return secretIn(d.after, "monitoring", "metrics-token"), nil
	case c.Kind == edit.AddUser, user != "":
		return secretIn(d.after, "admins", cmp.Or(user, c.Name), "admin-token"), nil
	case c.Kind == edit.RotateToken: // only the rotation's last step writes the new token into the client's file
		finished, err := deploy.FinishToken(d.after, c.Name, d.options)
		return secretIn(finished.Bundle, "clients", c.Name, clientfile.Name), err
	}
	return nil, nil
}
