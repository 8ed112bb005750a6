package keys

import (
	"net"
	"testing"
)

// packets brings at most one packet with each read.
type packets struct{ net.Conn }

const packetBytes = 1500

func (c packets) Read(p []byte) (int, error) { return c.Conn.Read(p[:min(len(p), packetBytes)]) }

func TestTheReadsWithinARecordAreSamples(t *testing.T) {
	key := testKey()
	dialed, accepted := pipe(t)
	client, server := New(key).Client(dialed), New(key).Server(packets{accepted})
	buf := make([]byte, recordLen)
	samplesOf := func(size int) (count, bytes int) {
		written := make(chan error, 1)
		go func() {
			_, err := client.Write(make([]byte, size))
			written <- err
		}()
		for left := size; left > 0; {
			n, err := server.Read(buf)
			if err != nil {
				t.Fatal(err)
			}
			left -= n
			for _, s := range AppendSamples(nil, server) {
				count++
				bytes += s.Bytes
			}
		}
		if err := <-written; err != nil {
			t.Fatal(err)
		}
		return count, bytes
	}

	if count, _ := samplesOf(100); count != 0 {
		t.Errorf("a record of one packet gives %d samples", count)
	}
	samplesOf(16 * recordLen) // TLS begins with short records
	if count, bytes := samplesOf(recordLen); count < 9 || bytes >= recordLen {
		t.Errorf("a record of eleven packets gives %d samples of %d bytes, want all but the first and the last", count, bytes)
	}
	if samples := AppendSamples(nil, accepted); samples != nil {
		t.Errorf("an open connection gives %v", samples)
	}
}
