//go:build linux

package main

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// mosquitto is one Mosquitto broker with persistence. It has no limit on queued messages, and Nagle's algorithm is off.
type mosquitto struct {
	broker    *process
	addr      string
	publisher *mqttClient
}

func startMosquitto() cluster {
	program, err := exec.LookPath("mosquitto")
	if err != nil {
		program = "/usr/sbin/mosquitto"
	}
	m := &mosquitto{addr: freeAddrs(1)[0]}
	host, port, _ := net.SplitHostPort(m.addr)
	dir := newFolder()
	config := filepath.Join(dir, "mosquitto.conf")
	// Without "user root", a broker that root starts switches to a user that cannot write to the folder.
	const settings = "listener %s %s\nallow_anonymous true\nmax_queued_messages 0\nset_tcp_nodelay true\nuser root\npersistence true\npersistence_location %s/\n"
	must(os.WriteFile(config, fmt.Appendf(nil, settings, port, host, dir), 0o600))
	m.broker = startProcess("mosquitto", program, "-c", config)
	m.publisher = dialMQTT(m.addr)
	return m
}

func (m *mosquitto) machines() []*process { return []*process{m.broker} }

func (m *mosquitto) publish(topic string, texts []string) {
	for chunk := range slices.Chunk(texts, 1000) {
		for i, text := range chunk {
			m.publisher.send(mqttPublish, mqttText(topic), binary.BigEndian.AppendUint16(nil, uint16(i+1)), []byte(text))
		}
		for range chunk {
			_, err := m.publisher.await(mqttPuback)
			must(err)
		}
	}
}

func (m *mosquitto) join(_ int, topic string, _ style) worker { return joinShare(m.addr, topic) }

// These are the first bytes of MQTT packets. PUBLISH has QoS 1.
const (
	mqttConnect, mqttConnack  = 0x10, 0x20
	mqttPublish, mqttPuback   = 0x32, 0x40
	mqttSubscribe, mqttSuback = 0x82, 0x90
	mqttPingreq, mqttPingresp = 0xc0, 0xd0
)

// mqttClient speaks MQTT 3.1.1 with a clean session, so both brokers keep up to 20 messages in flight to it. The client
// buffers its output until it has to wait for the broker.
type mqttClient struct {
	conn net.Conn
	in   *bufio.Reader
	out  *bufio.Writer
	id   []byte // the packet identifier of the last received message
}

func dialMQTT(addr string) *mqttClient {
	c := new(mqttClient)
	until(func() (err error) {
		c.conn, err = net.Dial("tcp", addr)
		return err
	})
	c.in = bufio.NewReader(c)
	c.out = bufio.NewWriter(c.conn)
	const level, cleanSession = 4, 2
	c.send(mqttConnect, mqttText("MQTT"), []byte{level, cleanSession, 0, 0}, mqttText(""))
	c.want(mqttConnack, 0)
	return c
}

func joinShare(addr, topic string) worker {
	c := dialMQTT(addr)
	c.send(mqttSubscribe, []byte{0, 1}, mqttText("$share/workers/"+topic), []byte{1})
	c.want(mqttSuback, 1)
	return c
}

func mqttText(text string) []byte {
	return append(binary.BigEndian.AppendUint16(nil, uint16(len(text))), text...)
}

func (c *mqttClient) Read(b []byte) (int, error) {
	if err := c.out.Flush(); err != nil {
		return 0, err
	}
	return c.conn.Read(b)
}

func (c *mqttClient) send(kind byte, parts ...[]byte) {
	body := slices.Concat(parts...)
	head := binary.AppendUvarint(append(c.out.AvailableBuffer(), kind), uint64(len(body)))
	_, _ = c.out.Write(append(head, body...)) // Flush returns the error
}

// await returns the body of the next packet, which must be of this kind.
func (c *mqttClient) await(kind byte) ([]byte, error) {
	got, err := c.in.ReadByte()
	if err != nil {
		return nil, err
	}
	size, err := binary.ReadUvarint(c.in)
	if err != nil {
		return nil, err
	}
	if got>>4 != kind>>4 {
		return nil, fmt.Errorf("got the MQTT packet %#x in place of %#x", got, kind)
	}
	body := make([]byte, size)
	_, err = io.ReadFull(c.in, body)
	return body, err
}

// want reads the next packet, which must be of the given kind and must end with the given return code.
func (c *mqttClient) want(kind, code byte) {
	body, err := c.await(kind)
	must(err)
	if body[len(body)-1] != code {
		must(fmt.Errorf("the MQTT packet %#x is a refusal: %x", kind, body))
	}
}

func (c *mqttClient) next() (string, error) {
	body, err := c.await(mqttPublish)
	if err != nil {
		return "", err
	}
	rest := body[2+binary.BigEndian.Uint16(body):]
	c.id = rest[:2]
	return string(rest[2:]), nil
}

func (c *mqttClient) confirm() error {
	c.send(mqttPuback, c.id)
	return nil
}

func (c *mqttClient) settle() error {
	c.send(mqttPingreq)
	_, err := c.await(mqttPingresp)
	return err
}

func (c *mqttClient) crash() { _ = c.conn.Close() }
