package servecmd

import (
	"errors"
	"os"
	"os/user"
	"runtime"
	"strconv"

	"golang.org/x/sys/unix"
)

// asUser calls read with the rights to files that a user has. So the kernel decides, with ACLs and all directories
// on the way. read must not start goroutines, because only its own thread has these rights.
func asUser(account *user.User, read func()) error {
	if account.Uid == strconv.Itoa(os.Geteuid()) {
		read()
		return nil
	}
	result := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread ends with the goroutine
		err := becomeReader(account)
		if err == nil {
			read()
		}
		result <- err
	}()
	return <-result
}

// becomeReader gives this thread the groups and the file system's IDs of a user.
func becomeReader(account *user.User) error {
	groups, err := account.GroupIds()
	if err != nil {
		return err
	}
	var ids []int
	for _, text := range append([]string{account.Uid, account.Gid}, groups...) {
		id, err := strconv.Atoi(text)
		if err != nil {
			return err
		}
		ids = append(ids, id)
	}
	uid, gid := ids[0], ids[1]

	if err := errors.Join(unix.Setgroups(ids[1:]), unix.Setfsgid(gid), unix.Setfsuid(uid)); err != nil {
		return errors.New("only root can take the rights of another user")
	}
	// setfsuid reports no errors. With an invalid ID, it returns the current one.
	current, _ := unix.SetfsuidRetUid(-1)
	if current != uid {
		return errors.New("the user does not exist in this container")
	}
	return nil
}
