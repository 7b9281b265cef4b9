package diskspace

import "golang.org/x/sys/windows"

// Free returns how many bytes this process may still write in a directory, if that is known.
func Free(dir string) (bytes int64, known bool) {
	var free uint64
	name, err := windows.UTF16PtrFromString(dir)
	if err == nil {
		err = windows.GetDiskFreeSpaceEx(name, &free, nil, nil)
	}
	return int64(free), err == nil
}
