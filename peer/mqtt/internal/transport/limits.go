package transport

import "time"

// ConnectWithin limits the time until a new client's CONNECT has arrived. A slower client is disconnected.
const ConnectWithin = 10 * time.Second

// MaxConnect limits the size of CONNECT. A client that sends a larger one is disconnected.
const MaxConnect = 64 << 10

// MaxClientID limits the length of a client ID, because IDs are stored in records and shown in the status. A longer ID is refused.
const MaxClientID = 256

// MaxExpiry is the largest Session Expiry Interval, in seconds.
// It is 90 days, which is less than the time for which peers remember a deletion.
// So a session does not outlive the memory that it was deleted.
const MaxExpiry = 90 * 24 * 60 * 60

// LastPacketWithin is how long the server waits for a client to read the last packet before it closes the socket.
const LastPacketWithin = time.Second
