package position

import "encoding/binary"

// A floor is written like a mark, except that its sequence number has one byte more than it needs.
// For example, 7 is 0x87 0x00. The releases up to 0.10.0 read that as the mark 7. Their reader may
// then get an old backlog of that publisher, but it skips nothing.

func appendFloors(b []byte, floors []Mark) []byte {
	for _, m := range floors {
		b = binary.BigEndian.AppendUint64(b, m.Publisher)
		b = binary.AppendUvarint(b, m.Seq)
		b[len(b)-1] |= 0x80
		b = append(b, 0)
	}
	return b
}

// sequence reads the sequence number of a mark or a floor.
func (d *decoder) sequence() (seq uint64, isFloor bool) {
	_, length := binary.Uvarint(d.rest)
	isFloor = length > 1 && d.rest[length-1] == 0
	return d.unsigned(), isFloor
}
