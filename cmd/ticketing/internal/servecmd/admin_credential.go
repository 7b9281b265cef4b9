package servecmd

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/settings"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
	"github.com/ticketing-io/ticketing/internal/base/durable"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// credentialFlags are the flags of all admin credential commands.
type credentialFlags struct{ file string }

func (f *credentialFlags) add(cmd *cobra.Command) {
	cli.TextVar(cmd.Flags(), &f.file, "file", "FILE",
		"the server's credentials file, as set in admin.credentials_file (or "+cli.CredentialsFileEnv+")")
}

// name returns the name of the credentials file from the flag or the environment.
func (f *credentialFlags) name(cmd *cobra.Command, p *cli.Program) (string, error) {
	if f.file != "" {
		return f.file, nil
	}
	if name := p.Getenv(cli.CredentialsFileEnv); name != "" {
		return name, nil
	}
	return "", cli.UsageFault(cmd, errors.New("missing credentials file: set --file FILE or "+cli.CredentialsFileEnv))
}

func newAdmin(p *cli.Program) *cobra.Command {
	credential := cli.Group("credential", "Manage admin tokens",
		newCredentialAdd(p), newCredentialList(p), newCredentialRemove(p))
	return cli.Group("admin", "Manage access to the console", credential, newAdminLink(p))
}

func newCredentialAdd(p *cli.Program) *cobra.Command {
	var (
		flags   credentialFlags
		role    string
		manages []string
		expires string
		asJSON  bool
	)
	cmd := &cobra.Command{
		Use:   "add NAME --role ROLE",
		Short: "Create an admin token and print it",
		Args:  cli.ExactArgs("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			name, err := flags.name(cmd, p)
			if err != nil {
				return err
			}
			r, ok := access.ParseRole(role)
			if !ok {
				return cli.UsageFault(cmd, fmt.Errorf("invalid --role %q: must be metrics, viewer, operator or admin", role))
			}
			until, err := parseExpiry(expires, time.Now())
			if err != nil {
				return cli.UsageFault(cmd, err)
			}
			managed, err := access.ManagesFor(r, manages)
			if err != nil {
				return cli.UsageFault(cmd, fmt.Errorf("--manages: %w", err))
			}
			token, c, err := access.NewCredential(args[0], r, until)
			if err != nil {
				return cli.UsageFault(cmd, err)
			}
			c.Manages = managed
			p.KeepStdoutPrivate()
			if err := addCredential(name, c); err != nil {
				return err
			}
			if asJSON {
				return cli.PrintJSON(p.Stdout, credentialJSONOf(c, token))
			}
			return cli.PrintText(p.Stdout, "%s", token)
		},
	}
	cli.TextVar(cmd.Flags(), &role, "role", "ROLE", "the user's role: metrics, viewer, operator or admin")
	cli.ManagesFlag(cmd, &manages)
	cli.TextVar(cmd.Flags(), &expires, "expires", "DURATION", "time until the admin token expires, such as 90d or 12h (default never)")
	flags.add(cmd)
	cli.JSONFlag(cmd, &asJSON)
	return cmd
}

// maxExpiry is the longest --expires. It catches typing errors.
const maxExpiry = 10 * 366 * 24 * time.Hour

// parseExpiry returns now plus a duration such as 90d or 12h. An empty text means no expiry, and returns
// the zero time.
func parseExpiry(text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	d, err := input.Duration(text)
	if err != nil || d <= 0 || d > maxExpiry {
		return time.Time{}, fmt.Errorf("invalid --expires %q: use a duration such as 90d or 12h", text)
	}
	return now.Add(d).UTC().Truncate(time.Second), nil
}

func addCredential(name string, c access.Credential) error {
	file, err := readCredentials(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, found := file.find(c.Name); found {
		next := cli.Advice{Means: "Nothing was changed.", Todo: "Use another name, or remove the old admin token first."}
		return &cli.Fault{Exit: exitcode.Error, Err: fmt.Errorf("an admin token for %q already exists in %s", c.Name, name), Advice: next}
	}
	return writeCredentials(name, append(file.without(c.Name), c))
}

// credentialJSON is a credential in the output of add --json and list --json.
type credentialJSON struct {
	Name    string    `json:"name"`
	Role    string    `json:"role"`
	Manages []string  `json:"manages,omitempty"`
	Expires time.Time `json:"expires,omitzero"`
	Token   string    `json:"token,omitempty"` // only in the output of add
}

func credentialJSONOf(c access.Credential, token string) credentialJSON {
	return credentialJSON{c.Name, c.Role.String(), c.Manages.Prefixes(), c.Expires, token}
}

func newCredentialList(p *cli.Program) *cobra.Command {
	var (
		flags  credentialFlags
		asJSON bool
	)
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the users who have an admin token",
		Args:  cli.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			name, err := flags.name(cmd, p)
			if err != nil {
				return err
			}
			file, err := readCredentials(name)
			if err != nil {
				return err
			}
			return cli.Printed(printCredentials(p, file.inEffect, asJSON, time.Now()))
		},
	}
	flags.add(cmd)
	cli.JSONFlag(cmd, &asJSON)
	return cmd
}

func printCredentials(p *cli.Program, list []access.Credential, asJSON bool, now time.Time) error {
	if asJSON {
		all := make([]credentialJSON, 0, len(list))
		for _, c := range list {
			all = append(all, credentialJSONOf(c, ""))
		}
		return cli.PrintJSON(p.Stdout, struct {
			Credentials []credentialJSON `json:"credentials"`
		}{all})
	}
	t := tabwriter.NewWriter(p.Stdout, 0, 0, 2, ' ', 0)
	hasTeams := slices.ContainsFunc(list, func(c access.Credential) bool { return !c.Manages.IsZero() })
	row := func(name, role, expires, manages string) {
		if hasTeams {
			expires += "\t" + manages
		}
		fmt.Fprintf(t, "%s\t%s\t%s\n", name, role, expires)
	}
	row("NAME", "ROLE", "EXPIRES", "MANAGES")
	for _, c := range list {
		expires := "never"
		if !c.Expires.IsZero() {
			expires = c.Expires.Format(time.DateTime)
		}
		if c.Expired(now) {
			expires += " (expired)"
		}
		row(cli.Printable(c.Name), c.Role.String(), expires, cmp.Or(c.Manages.String(), "-"))
	}
	return t.Flush()
}

func newCredentialRemove(p *cli.Program) *cobra.Command {
	var flags credentialFlags
	cmd := &cobra.Command{
		Use:   "remove NAME",
		Short: "Remove a user's admin token",
		Args:  cli.ExactArgs("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			name, err := flags.name(cmd, p)
			if err != nil {
				return err
			}
			file, err := readCredentials(name)
			if err != nil {
				return err
			}
			user, found := file.find(args[0])
			if !found {
				return cli.NewFault(exitcode.Error, fmt.Errorf("admin token for %q not found in %s", args[0], name), "Nothing was changed.",
					`See "ticketing admin credential list".`)
			}
			rest := file.without(args[0])
			if file.isMerged {
				rest = append(rest, nodeconfig.Removal(user))
			}
			if err := writeCredentials(name, rest); err != nil {
				return err
			}
			return cli.PrintText(p.Stdout, "removed %q", args[0])
		},
	}
	flags.add(cmd)
	return cmd
}

// credentialsFile is a file of admin credentials.
type credentialsFile struct {
	stored   []access.Credential
	inEffect []access.Credential
	isMerged bool // a node merges it with the credentials that it has received
}

// find returns the credential in effect with a name.
func (f credentialsFile) find(name string) (access.Credential, bool) {
	for _, c := range f.inEffect {
		if c.Name == name {
			return c, true
		}
	}
	return access.Credential{}, false
}

// without returns the stored entries, except that with a name.
func (f credentialsFile) without(name string) []access.Credential {
	return slices.DeleteFunc(slices.Clone(f.stored), func(c access.Credential) bool { return c.Name == name })
}

func readCredentials(name string) (credentialsFile, error) {
	stored, err := access.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		remedy := "Check --file. \"ticketing admin credential add\" creates the file."
		return credentialsFile{}, cli.NewFault(exitcode.Error, err, "Nothing was changed.", remedy)
	}
	if err != nil {
		return credentialsFile{}, cli.NewFault(exitcode.Error, err, "Nothing was changed.", "Correct the file.")
	}

	inEffect, isMerged, err := nodeconfig.MergedUsers(name)
	if err != nil {
		err = fmt.Errorf("read the credentials that the node has received: %w", err)
		return credentialsFile{}, cli.NewFault(exitcode.Error, err, "Nothing was changed.", "Run the command as root.")
	}
	if !isMerged {
		inEffect = slices.DeleteFunc(slices.Clone(stored), nodeconfig.IsRemoval)
	}
	return credentialsFile{stored, inEffect, isMerged}, nil
}

// writeCredentials replaces a credentials file atomically, because a server may read it at any time.
func writeCredentials(name string, list []access.Credential) error {
	data, err := access.Format(list)
	if err == nil {
		err = replaceFile(name, data)
	}
	if err != nil {
		return cli.NewFault(exitcode.Error, fmt.Errorf("write credentials: %w", err), "Nothing was changed.", "Check --file and the permissions of its directory.")
	}
	return nil
}

// replaceFile replaces a file atomically and keeps its owner and permissions. Otherwise, a server that runs
// as another user could not read the new credentials, and would keep the old ones. Only this user can
// read a new file.
func replaceFile(name string, data []byte) error {
	if target, err := filepath.EvalSymlinks(name); err == nil {
		name = target
	}
	return durable.Replace(name, func(f *os.File) error {
		if before, err := os.Stat(name); err == nil {
			if err := errors.Join(settings.CopyOwner(f.Name(), before), f.Chmod(before.Mode().Perm())); err != nil {
				return err
			}
		}
		_, err := f.Write(data)
		return err
	})
}
