package deploy

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/windows"
)

// tryLock locks a directory, and returns false if somebody else has the lock. Windows can't lock a directory, so the lock is an event
// object that is named after it, and that disappears with its process. It only excludes the commands on this machine.
// Readers exclude each other too.
func tryLock(dir *os.File, _ lockMode) (unlock func(), ok bool) {
	var info windows.ByHandleFileInformation
	_ = windows.GetFileInformationByHandle(windows.Handle(dir.Fd()), &info) // directories without an ID share one lock
	name := fmt.Sprintf(`Global\ticketing-bundle-%x-%x-%x`, info.VolumeSerialNumber, info.FileIndexHigh, info.FileIndexLow)

	event, err := windows.CreateEvent(nil, 0, 0, windows.StringToUTF16Ptr(name))
	unlock = func() { _ = windows.CloseHandle(event) } // closing fails only for an invalid handle
	if errors.Is(err, windows.ERROR_ALREADY_EXISTS) {
		unlock()
		return nil, false
	}
	belongsToOtherUser := errors.Is(err, windows.ERROR_ACCESS_DENIED)
	return unlock, !belongsToOtherUser
}
