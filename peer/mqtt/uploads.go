package mqtt

import (
	"context"
	"sync"
	"time"
	"weak"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/uploads"
	"hearsay/peer/internal/sys/tcp"
	"hearsay/peer/mqtt/internal/refusal"
	"hearsay/peer/mqtt/internal/transport"
)

const (
	// A packet needs shared memory if it is larger than these sizes, before and after the login.
	largeConnect = 8 << 10
	largePacket  = 64 << 10
	// maxConnectMemory and maxUploadMemory limit the large packets that all clients are sending,
	// before and after the login. Package uploads says what happens at the limit. maxUploadMemory
	// is raised to hold two packets of the maximum size.
	maxConnectMemory = 8 << 20
	maxUploadMemory  = 32 << 20
	// uploadPoll is how often an upload that waits for memory checks its client and the others.
	uploadPoll = uploads.Grace / 2
)

// uploadMemory is the memory that clients share for the large packets that they send.
type uploadMemory struct {
	pieceSize int
	pieces    sync.Pool // It keeps a burst of large packets from outrunning the garbage collector.

	mu      sync.Mutex
	queue   uploads.Queue
	clients map[*uploads.Upload]*client
	ended   chan struct{} // is closed and replaced when an upload ends
	// spare is the buffer of the last packet, for the next one of a burst. A sync.Pool would keep one
	// for each processor, and the garbage collector would count them as in use.
	spare weak.Pointer[[]byte]
}

// newUploadMemory returns the memory for packets above the size large. A client has that many
// bytes for itself: half in its packet.Reader, and half in the first piece.
func newUploadMemory(limit, large int) *uploadMemory {
	m := &uploadMemory{
		pieceSize: large / 2,
		queue:     uploads.Queue{Limit: limit},
		clients:   map[*uploads.Upload]*client{},
		ended:     make(chan struct{}),
	}
	m.pieces.New = func() any { return new(make([]byte, m.pieceSize)) }
	return m
}

// upload is a large packet of a client. It belongs to the client's reader goroutine.
type upload struct {
	memory *uploadMemory
	client *client
	state  *uploads.Upload // memory.mu guards what state points to.
	pieces []*[]byte       // the bytes that have arrived while packet is nil
	packet *[]byte         // the buffer for the whole packet
}

func (m *uploadMemory) begin(c *client, size, arrived int) *upload {
	m.mu.Lock()
	defer m.mu.Unlock()
	state := m.queue.Begin(size, arrived)
	m.clients[state] = c
	return &upload{memory: m, client: c, state: state}
}

// end frees the upload's memory. Nothing may access the packet afterward.
func (u *upload) end() {
	m := u.memory
	u.freePieces()
	m.mu.Lock()
	defer m.mu.Unlock()
	if u.packet != nil {
		m.spare = weak.Make(u.packet)
	}
	m.queue.End(u.state)
	delete(m.clients, u.state)
	close(m.ended)
	m.ended = make(chan struct{})
}

// gather reads the rest of the packet that begins with start, and returns the whole packet. Until
// it has the memory for all of it, it reads into small pieces.
func (u *upload) gather(ctx context.Context, start []byte, size int) (whole []byte, err error) {
	m := u.memory
	arrived := len(start)
	for granted := m.pieceSize; arrived+granted < size; {
		piece := m.pieces.Get().(*[]byte)
		u.pieces = append(u.pieces, piece)
		if err := u.fill(*piece); err != nil {
			return nil, err
		}
		arrived += m.pieceSize
		if granted, err = u.awaitMemory(ctx); err != nil {
			return nil, err
		}
	}
	if u.packet = m.takeSpare(size); u.packet == nil {
		u.packet = new(make([]byte, size))
	}
	whole = append((*u.packet)[:0:size], start...)
	for _, piece := range u.pieces {
		whole = append(whole, *piece...)
	}
	u.freePieces()
	return whole[:size], u.fill(whole[arrived:size])
}

// takeSpare returns the spare buffer if it suits a packet of the given size, and otherwise nil.
func (m *uploadMemory) takeSpare(size int) *[]byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	spare := m.spare.Value()
	if spare == nil || len(*spare) < size || len(*spare) > size+size/4 {
		return nil
	}
	m.spare = weak.Pointer[[]byte]{}
	return spare
}

func (u *upload) freePieces() {
	for _, piece := range u.pieces {
		u.memory.pieces.Put(piece)
	}
	u.pieces = nil
}

// fill reads len(b) bytes from the client, and measures how long they take.
func (u *upload) fill(b []byte) error {
	m := u.memory
	for len(b) > 0 {
		m.mu.Lock()
		u.state.BeginRead(time.Now())
		m.mu.Unlock()
		n, err := u.client.input.Read(b)
		arrived := time.Now()
		m.mu.Lock()
		u.state.EndRead(arrived, n)
		m.mu.Unlock()
		if n == 0 && err != nil {
			return err
		}
		b = b[n:]
	}
	return nil
}

// awaitMemory waits until the upload may have another piece, or all that it lacks.
func (u *upload) awaitMemory(ctx context.Context) (granted int, err error) {
	if granted, _ = u.ask(false); granted > 0 {
		return granted, nil
	}
	began := time.Now()
	poll := time.NewTicker(uploadPoll)
	defer poll.Stop()
	for urgent := u.mayBeGone(began); ; {
		granted, ended := u.ask(urgent)
		if granted > 0 {
			return granted, nil
		}
		select {
		case <-ended:
		case <-poll.C:
			urgent = u.mayBeGone(began)
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		}
	}
}

// ask requests more memory. If none is granted, ended is closed when memory becomes free.
func (u *upload) ask(urgent bool) (granted int, ended <-chan struct{}) {
	m := u.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	granted, evict := m.queue.Ask(time.Now(), u.state, m.pieceSize, urgent)
	if evict != nil {
		m.clients[evict].end(refusal.New(refusal.CauseBusy, packet.QuotaExceeded,
			"unfinished large packets have filled %d MiB, and this client's is the slowest: check its network, or send fewer at a time", m.queue.Limit>>20))
	}
	return granted, m.ended
}

// mayBeGone reports whether a client that waits for memory has closed its connection, or has sent
// nothing for half of its keep-alive. Its upload must then continue, because only a read tells a
// dead client from one whose TCP window is full. A live one sends more, and then waits again.
func (u *upload) mayBeGone(waitsSince time.Time) bool {
	c := u.client
	silent, known := tcp.SinceData(c.socket.raw)
	if !known {
		silent = time.Since(waitsSince)
	}
	return silent >= c.input.patience()/2 || transport.HasHungUp(c.socket.raw)
}
