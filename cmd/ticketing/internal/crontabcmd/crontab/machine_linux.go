package crontab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/core/calendar/period"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// askTime limits each question to the system about a user or a permission, which may go over the network.
	askTime = 5 * time.Second
	// maxDaemon is more than the size of any cron's program.
	maxDaemon = 16 << 20
)

// Local returns this machine.
func Local(parseRun RunParser) (*Machine, error) {
	m := &Machine{ParseRun: parseRun, Now: time.Now(), Cron: localCron(), Variables: systemVariables(), User: currentUser()}
	m.Users = localUsers()
	sh, _ := filepath.EvalSymlinks(defaultShell)
	m.ShIsDash = filepath.Base(sh) == "dash"
	zone, err := period.OfMachine(m.Now)
	if err != nil {
		return nil, err
	}
	m.Zone = zone.String()
	m.Name, err = os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("find the name of this machine: %w", err)
	}
	m.Program, err = thisProgram()
	if err != nil {
		return nil, fmt.Errorf("find the path of this program: %w", err)
	}
	return m, nil
}

// thisProgram prefers the path by which the program was started. If that is a link, it outlasts an upgrade.
func thisProgram() (string, error) {
	resolved, err := os.Executable()
	if err != nil {
		return "", err
	}
	started, _ := exec.LookPath(os.Args[0])
	started, _ = filepath.Abs(started)
	target, _ := filepath.EvalSymlinks(started)
	if target == resolved {
		return started, nil
	}
	return resolved, nil
}

// localCron looks into cron's program. Its path doesn't tell, because SUSE calls cronie "cron".
func localCron() Cron {
	program, err := input.ReadBytes("/usr/sbin/cron", maxDaemon)
	if err != nil {
		program, err = input.ReadBytes("/usr/sbin/crond", maxDaemon)
	}
	isBusyBox := bytes.Contains(program, []byte("BusyBox v"))
	_, noSupercronic := exec.LookPath("supercronic")
	switch {
	case noSupercronic == nil && (err != nil || isBusyBox): // Alpine has BusyBox in any case
		return Supercronic
	case isBusyBox:
		return BusyBox
	case bytes.Contains(program, []byte("CRON_TZ")):
		return Cronie
	}
	return Debian
}

// systemVariables returns the variables that PAM gives to each job.
func systemVariables() map[string]string {
	text, _ := input.ReadBytes("/etc/environment", MaxSize) // it is optional
	variables := map[string]string{}
	for line := range strings.Lines(string(text)) {
		v := parseVariable(strings.TrimPrefix(contentOf(line), "export "))
		if v != nil {
			variables[v.name] = v.value
		}
	}
	return variables
}

// ask returns the output of a program of the system, or "" if it fails.
func ask(program string, args ...string) string {
	ctx, cancel := context.WithTimeout(context.Background(), askTime)
	defer cancel()
	out, _ := exec.CommandContext(ctx, program, args...).Output()
	return strings.TrimSpace(string(out))
}

// passwdEntry returns a user by name or number from the system's databases, such as LDAP, which package user doesn't read.
func passwdEntry(key string) *user.User {
	fields := strings.Split(ask("getent", "passwd", key), ":")
	if len(fields) < 7 {
		return nil
	}
	return &user.User{Username: fields[0], Uid: fields[2], Gid: fields[3], HomeDir: fields[5]}
}

func currentUser() string {
	id := strconv.Itoa(os.Getuid())
	u, err := user.LookupId(id)
	if err != nil {
		u = passwdEntry(id)
	}
	if u == nil {
		return id
	}
	return u.Username
}

// localUsers returns the users of /etc/passwd, and the one who has called sudo.
func localUsers() []string {
	names := strings.Fields(os.Getenv("SUDO_USER"))
	text, _ := input.ReadBytes("/etc/passwd", MaxSize) // without it, CheckUser finds less
	for line := range strings.Lines(string(text)) {
		name, _, _ := strings.Cut(line, ":")
		names = append(names, name)
	}
	return names
}

func lookupAccount(name string) *account {
	u, err := user.Lookup(name)
	if err != nil {
		u = passwdEntry(name)
	}
	if u == nil || u.Username != name {
		return nil
	}
	uid, uidErr := strconv.ParseUint(u.Uid, 10, 32)
	gid, gidErr := strconv.ParseUint(u.Gid, 10, 32)
	if uidErr != nil || gidErr != nil {
		return nil
	}
	return &account{uint32(uid), uint32(gid), u.HomeDir}
}

var accessModes = map[permission]uint32{mayRead: unix.R_OK, mayWrite: unix.W_OK, mayExecute: unix.X_OK}

// allows asks the kernel, which knows the directories on the way and their access lists. Only root can ask for another user.
func (a account) allows(name string, p permission, file string) bool {
	switch os.Geteuid() {
	case int(a.uid):
		return unix.Access(file, accessModes[p]) == nil
	case 0:
		return a.passesTest(name, p, file)
	}
	return true
}

func (a account) passesTest(name string, p permission, file string) bool {
	credential := &syscall.Credential{Uid: a.uid, Gid: a.gid}
	for group := range strings.FieldsSeq(ask("id", "-G", name)) {
		gid, err := strconv.ParseUint(group, 10, 32)
		if err == nil {
			credential.Groups = append(credential.Groups, uint32(gid))
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), askTime)
	defer cancel()
	cmd := exec.CommandContext(ctx, defaultShell, "-c", `test "$0" "$1"`, string(p), file)
	cmd.Env, cmd.Dir, cmd.SysProcAttr = []string{}, "/", &syscall.SysProcAttr{Credential: credential}
	exit, ended := errors.AsType[*exec.ExitError](cmd.Run())
	return !ended || exit.ExitCode() != 1
}

func ownerAndLinks(info fs.FileInfo) (uid uint32, links uint64) {
	stat := info.Sys().(*syscall.Stat_t)
	return stat.Uid, uint64(stat.Nlink)
}
