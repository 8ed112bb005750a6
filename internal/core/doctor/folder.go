package doctor

// Medium is the kind of storage that holds a folder.
type Medium int

// The media.
const (
	OnDisk    Medium = iota // also used if the medium is unknown
	InMemory                // tmpfs, ramfs, or a block device in memory
	OnOverlay               // an overlay file system, as in a container without a volume or on a read-only system
)

// Folder is what is known of a data folder before a peer opens it.
type Folder struct {
	Path   string
	Medium Medium

	MissingParent string   // the highest parent folder that does not exist
	Unmounted     string   // a mount point at or above the folder on which nothing is mounted
	Siblings      []string // if the folder has no messages: unused folders of other peer names that have some

	User, Owner  int // the user ID of this process, and the user ID of the folder's owner
	ForeignFiles int // how many files User cannot access; if User is root, how many Owner cannot access
	ForeignUser  int // the owner of the ForeignFiles
}

// AtStart returns the reasons why a peer that starts now might not store its messages durably in the folder.
func (f *Folder) AtStart() []Finding {
	found := f.findings()
	if f.User == 0 && f.Owner != 0 {
		found = append(found, warning(ForeignFiles, "this peer runs as root in the data folder %s of user %d, whose peer cannot read the files that it makes, and then does not start", f.Path, f.Owner).withRemedy(
			"run it as that user; afterwards give the files back: chown -R %d %s", f.Owner, shellWord(f.Path)))
	}
	return found
}

func (f *Folder) findings() (found []Finding) {
	switch f.Medium {
	case InMemory:
		found = append(found, warning(VolatileFolder, "the data folder %s is in memory, so a reboot or a power cut loses its messages, including acknowledged ones", f.Path).withRemedy(
			"name a folder on a disk"))
	case OnOverlay:
		found = append(found, warning(VolatileFolder, "the data folder %s is on an overlay, so its messages are lost with the container, or at a reboot if the upper layer is in memory", f.Path).withRemedy(
			"name a folder on a volume or a disk of its own"))
	}
	switch {
	case f.Unmounted != "":
		found = append(found, warning(NewFolder, "/etc/fstab lists %s, and nothing is mounted there, so the data folder %s is on another disk than it will be", f.Unmounted, f.Path).withRemedy(
			"mount it before the peer starts, as with RequiresMountsFor= in its unit"))
	case f.MissingParent != "":
		found = append(found, warning(NewFolder, "the data folder %s is new, and so is %s above it: perhaps its disk is not mounted yet", f.Path, f.MissingParent).withRemedy(
			"nothing, at the first start; otherwise check the path, and mount the disk before the peer starts"))
	}
	if len(f.Siblings) > 0 {
		found = append(found, warning(NewFolder, "the data folder %s has no messages, but there are unused messages under another peer name: %s", f.Path, list(f.Siblings)).withRemedy(
			"nothing, for a new peer; if its name has changed, stop it and set --name to the former one, or rename that folder"))
	}
	if f.ForeignFiles > 0 {
		found = append(found, f.Foreign())
	}
	return found
}

// Foreign returns the finding for a data folder that contains another user's files.
func (f *Folder) Foreign() Finding {
	user := f.User
	if user == 0 {
		user = f.Owner
	}
	return problem(ForeignFiles, "the data folder %s has %s of user %d, which a peer of user %d cannot use, as after a run with sudo", f.Path, count(f.ForeignFiles, "file", "files"), f.ForeignUser, user).withRemedy(
		"give them back: sudo chown -R %d %s", user, shellWord(f.Path))
}

// folder checks the data folder. Another user's files are only a warning for a peer that runs as root, which can access them.
// The system service does not run as root.
func (v *view) folder() []Finding {
	found := v.Folder.findings()
	for i, f := range found {
		f.Text = "--data: " + f.Text
		found[i] = f.warningIf(v.Folder.User == 0 && !v.Settings.Service)
	}
	return found
}
