package segment

import (
	"encoding/binary"
	"slices"
)

// A sector that still has its padding, while later sectors have records, has one of two causes. A
// power cut has interrupted a sync, and nothing behind the sector was acknowledged. Or the disk has
// lost a write that it had confirmed, and the later records were acknowledged.
//
// To tell them apart, the first record after each sync has flagAfterSync. Padding before such a
// record cannot come from the interrupted sync. The flag takes no room in a record that has other
// flags, as each local message has, and one byte in any other.

// appendAfterSync appends a copy of records to b, with flagAfterSync in the first one. The caller
// must seal the copies.
func appendAfterSync(b, records []byte) []byte {
	start := len(b)
	b = append(b, records...)
	if len(records) == 0 {
		return b
	}
	first := firstRecord(records)
	at, ok := first.flagsAt()
	if !ok {
		return b
	}
	if at == first.bodyAt() {
		b = slices.Insert(b, start+at, 0)
		binary.LittleEndian.PutUint16(b[start+fieldsLen:], uint16(at+1-fieldsAt))
		binary.LittleEndian.PutUint32(b[start+lengthAt:], uint32(len(first)+1-kindAt))
	}
	b[start+at] |= flagAfterSync
	return b
}

// followsSync reports whether all earlier records of the segment were synced before e was written.
func (e encoded) followsSync() bool {
	at, ok := e.flagsAt()
	return ok && at < e.bodyAt() && e[at]&flagAfterSync != 0
}

// flagsAt returns the offset of the flags in e, which is that of the body if e omits them. It
// returns false if e is not a note or a valid message.
func (e encoded) flagsAt() (int, bool) {
	if e.kind() == kindNote {
		return fieldsAt, true
	}
	var m messageFields
	ok := e.kind() == kindMessage && m.locate(e)
	return fieldsAt + m.custodyAt, ok
}
