package segment

import (
	"strings"
	"testing"
)

func TestAnAuditNamesTheSegmentThatLostSyncedBytes(t *testing.T) {
	const intact = -1
	unsynced := len(AppendRecord(nil, savedMessage(3, savedDay)))
	for name, c := range map[string]struct {
		segment int // an index in the list of files; the segment's number is one higher
		cut     int
		deleted bool
		from    uint64
		want    int
	}{
		"nothing is lost":               {want: intact},
		"a closed segment is deleted":   {deleted: true, from: 1, want: 0},
		"the open segment is deleted":   {segment: 1, deleted: true, from: 1, want: 1},
		"an earlier segment is deleted": {deleted: true, from: 2, want: intact},
		"one synced byte is lost":       {cut: 1, want: 0},
		"all unsynced bytes are lost":   {segment: 1, cut: unsynced, want: intact},
		"one more byte is lost":         {segment: 1, cut: unsynced + 1, want: 1},
	} {
		disk := newFakeDisk()
		r := startSaver(t, disk, savedDay)
		r.commit(1, 1)
		r.BeginNext()
		r.commit(2, 2)
		r.add(3, 3)
		r.stepAt(r.now, false)
		names := disk.names()
		file := disk.files[names[c.segment]]
		file.data = file.data[:len(file.data)-c.cut]
		if c.deleted {
			delete(disk.files, names[c.segment])
		}
		err := r.Audit(c.from)
		if (err == nil) != (c.want == intact) || err != nil && !strings.Contains(err.Error(), names[c.want]) {
			t.Errorf("%s: the audit returns %v", name, err)
		}
	}
}

func TestAnAuditFailsIfTheFolderCannotBeListed(t *testing.T) {
	r := startSaver(t, newFakeDisk(), savedDay)
	r.disk = unlistedDisk{r.disk}
	if err := r.Audit(0); err != errDisk {
		t.Errorf("the audit returns %v", err)
	}
}
