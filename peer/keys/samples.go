package keys

import (
	"io"
	"net"
	"time"

	"hearsay/peer/internal/gauge"
)

// maxSamples is how many reads of the socket are kept for one read of a Conn. A record takes twelve packets.
const maxSamples = 16

// timedReader times the reads of a socket. TLS hands over only whole records, which hides how their packets came.
type timedReader struct {
	from  io.Reader
	reads []gauge.Sample // since the read of the Conn began
}

func (r *timedReader) Read(p []byte) (int, error) {
	began := time.Now()
	n, err := r.from.Read(p)
	if len(r.reads) < maxSamples {
		r.reads = append(r.reads, gauge.Sample{Bytes: n, Waited: time.Since(began)})
	}
	return n, err
}

// AppendSamples adds the reads of the socket that the last Read of c made within one record. It is for the goroutine that reads.
// A connection of an open mesh has none.
func AppendSamples(samples []gauge.Sample, c net.Conn) []gauge.Sample {
	k, keyed := c.(*Conn)
	if !keyed || len(k.socket.timed.reads) < 3 {
		return samples
	}
	reads := k.socket.timed.reads
	return append(samples, reads[1:len(reads)-1]...)
}
