package disk

import "golang.org/x/sys/windows"

func spaceOf(path string) Space {
	name, err := windows.UTF16PtrFromString(path)
	var free, total uint64
	if err != nil || windows.GetDiskFreeSpaceEx(name, &free, &total, nil) != nil {
		return Space{}
	}
	return Space{Total: int64(total), Free: int64(free)}
}
