package sim

import "encoding/binary"

// digest is an FNV-1a hash over 64-bit words. Hashing byte by byte would cost more than running the peers.
type digest uint64

const (
	emptyDigest digest = 14695981039346656037
	digestPrime digest = 1099511628211
)

func (d *digest) add(words ...uint64) {
	for _, word := range words {
		*d = (*d ^ digest(word)) * digestPrime
	}
}

func (d *digest) addBytes(b []byte) {
	for len(b) >= 8 {
		d.add(binary.LittleEndian.Uint64(b))
		b = b[8:]
	}
	for _, c := range b {
		d.add(uint64(c))
	}
}

func (d *digest) addText(text string) {
	d.add(uint64(len(text)))
	d.addBytes([]byte(text))
}

// Digest is a hash of everything that was sent, and when. Runs with the same digest were the same.
func (w *World) Digest() uint64 { return uint64(w.digest) }

// FullDigest extends Digest with what is not visible on the network: the messages and loss reports that readers got,
// the positions that readers saved, and the bytes written to disks. A pure refactoring must leave FullDigest unchanged.
func (w *World) FullDigest() uint64 {
	d := w.digest
	for _, r := range w.readers {
		d.add(uint64(r.digest))
	}
	for _, h := range w.hosts {
		if h.disk == nil {
			continue
		}
		d.add(uint64(h.disk.written))
		for _, f := range h.disk.files {
			d.addText(f.name)
			d.add(uint64(len(f.bytes)))
		}
	}
	return uint64(d)
}

// digestFrame adds what is sent to the digest of the run.
func (w *World) digestFrame(h *Host, b []byte) {
	w.digest.add(uint64(w.now), uint64(h.Number)<<32^uint64(len(b)))
	w.digest.addBytes(b)
}
