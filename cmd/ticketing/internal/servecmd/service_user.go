package servecmd

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

// serviceUser runs the service of the packages and of install.sh.
const serviceUser = "ticketing"

// loadAsService loads a configuration with the rights of the user who runs the server, because root can read files
// that would stop the service. Without a name, that is serviceUser for the installed configuration, and otherwise
// the current user.
func loadAsService(p *cli.Program, sources config.Sources, name string) (*nodeconfig.Loaded, error) {
	loaded, err := nodeconfig.Load(sources)
	if err != nil {
		return loaded, err
	}
	chosen := name != ""
	if !chosen && (os.Geteuid() != 0 || !sameDirectory(sources.File, p.Installed)) {
		return loaded, nil
	}

	account, err := user.Lookup(cmp.Or(name, serviceUser))
	if err != nil && !chosen {
		return loaded, nil // the service is not installed
	}
	var theirs *nodeconfig.Loaded
	var loadErr error
	if err == nil {
		err = asUser(account, func() { theirs, loadErr = nodeconfig.Load(sources) })
	}
	switch {
	case err == nil:
		return theirs, withOwnerAdvice(loadErr, account)
	case chosen:
		return loaded, config.Faults{{Source: "flag --user", Text: fmt.Sprintf("cannot read the files as %.80q: %v", name, err)}}
	}
	note := config.Note{Text: fmt.Sprintf("cannot check whether the user %s can read the files: %v", serviceUser, err)}
	loaded.Warnings = append(loaded.Warnings, note)
	return loaded, nil
}

// sameDirectory reports whether two files are in the same directory.
func sameDirectory(a, b string) bool {
	one, errOne := os.Stat(filepath.Dir(a))
	other, errOther := os.Stat(filepath.Dir(b))
	return a != "" && errOne == nil && errOther == nil && os.SameFile(one, other)
}

// withOwnerAdvice adds the cure to the faults for files that a user may not read.
func withOwnerAdvice(err error, account *user.User) error {
	faults, ok := errors.AsType[config.Faults](err)
	if !ok {
		return err
	}
	groupName := account.Gid
	if group, err := user.LookupGroupId(account.Gid); err == nil {
		groupName = group.Name
	}

	faults = slices.Clone(faults)
	for i, f := range faults {
		if f.Unreadable {
			faults[i].Text += fmt.Sprintf("; the server runs as the user %s: run chgrp %s and chmod g+rX on the file and its directory",
				account.Username, groupName)
		}
	}
	return faults
}
