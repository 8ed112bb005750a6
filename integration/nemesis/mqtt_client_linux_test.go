package nemesis_test

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"io"
	"net"
	"time"
)

// The first bytes of the packets of MQTT 3.1.1 that the clients use.
const (
	mqttConnect   = 0x10
	mqttConnack   = 0x20
	mqttPublish   = 0x30
	mqttPuback    = 0x40
	mqttSubscribe = 0x82
	mqttSuback    = 0x90

	mqttRetain = 0x01
	mqttQoS1   = 0x02
)

// mqttPatience is how long a client waits for an answer before it moves to another peer.
const mqttPatience = 3 * time.Second

// mqttConn is a connection of MQTT 3.1.1. After its first error it does nothing.
type mqttConn struct {
	conn net.Conn
	in   *bufio.Reader
	got  func(topic, text string)
	err  error

	patience time.Duration // with an answer
}

func mqttText(text string) string {
	return string(binary.BigEndian.AppendUint16(nil, uint16(len(text)))) + text
}

// dialMQTT resumes the session of a client, whose retained will is "offline" on state/ID.
func dialMQTT(p *peer, id string, got func(topic, text string)) *mqttConn {
	return dialMQTTWith(mqttPatience, p, id, got)
}

// dialMQTTWith is dialMQTT for a client that waits so long for each answer.
func dialMQTTWith(patience time.Duration, p *peer, id string, got func(topic, text string)) *mqttConn {
	conn, err := net.DialTimeout("tcp", p.ip+":1883", patience)
	c := &mqttConn{conn: conn, in: bufio.NewReader(conn), got: got, err: err, patience: patience}
	c.send(mqttConnect, mqttText("MQTT")+"\x04\x2c\x00\x00"+mqttText(id)+mqttText("state/"+id)+mqttText("offline"))
	c.await(mqttConnack)
	return c
}

func (c *mqttConn) send(first byte, body string) {
	if c.err == nil {
		_, c.err = c.conn.Write(append(binary.AppendUvarint([]byte{first}, uint64(len(body))), body...))
	}
}

// await takes messages until a packet comes, and reports whether it did.
func (c *mqttConn) await(want byte) bool {
	for c.err == nil {
		_ = c.conn.SetReadDeadline(time.Now().Add(c.patience)) // it fails only if Read does
		first, firstErr := c.in.ReadByte()
		size, sizeErr := binary.ReadUvarint(c.in)
		body := make([]byte, size)
		_, bodyErr := io.ReadFull(c.in, body)
		c.err = cmp.Or(firstErr, sizeErr, bodyErr)
		switch {
		case c.err != nil:
		case first == want:
			return true
		case first&0xF0 == mqttPublish:
			end := 2 + int(binary.BigEndian.Uint16(body))
			rest := string(body[end:])
			if first&mqttQoS1 != 0 {
				c.send(mqttPuback, rest[:2])
				rest = rest[2:]
			}
			c.got(string(body[2:end]), rest)
		}
	}
	return false
}

// publish reports whether the message is acknowledged.
func (c *mqttConn) publish(flags byte, topic, text string) bool {
	c.send(mqttPublish|mqttQoS1|flags, mqttText(topic)+"\x00\x01"+text)
	return c.await(mqttPuback)
}

func (c *mqttConn) subscribe(filter string) bool {
	c.send(mqttSubscribe, "\x00\x01"+mqttText(filter)+"\x01")
	return c.await(mqttSuback)
}

// drop ends the connection without DISCONNECT.
func (c *mqttConn) drop() {
	if c.conn != nil {
		_ = c.conn.Close()
	}
}
