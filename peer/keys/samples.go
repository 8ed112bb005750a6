package keys

import (
	"io"
	"net"
	"time"

	"hearsay/internal/core/member/gauge"
)

// maxSamples is the maximum number of socket reads that are recorded during one Conn.Read. A full TLS record spans twelve
// packets.
const maxSamples = 16

// timedReader measures how long each read of a socket takes, for bandwidth estimation. It sits below TLS, because TLS returns
// only whole records and so hides when their packets arrived.
type timedReader struct {
	from  io.Reader
	reads []gauge.Sample // the socket reads since the current Conn.Read began
}

func (r *timedReader) Read(p []byte) (int, error) {
	began := time.Now()
	n, err := r.from.Read(p)
	if len(r.reads) < maxSamples {
		r.reads = append(r.reads, gauge.Sample{Bytes: n, Waited: time.Since(began)})
	}
	return n, err
}

// AppendSamples appends the timings of the socket reads made during the last Read of c, for
// bandwidth estimation. It omits the first and the last read. The remaining ones are in the middle
// of a TLS record, so they waited for the network and not for an idle sender. It appends nothing if
// c is not encrypted. Only the goroutine that reads from c may call it.
//
// It is for package node: its samples have an internal type.
func AppendSamples(samples []gauge.Sample, c net.Conn) []gauge.Sample {
	k, keyed := c.(*Conn)
	if !keyed || len(k.socket.timed.reads) < 3 {
		return samples
	}
	reads := k.socket.timed.reads
	return append(samples, reads[1:len(reads)-1]...)
}
