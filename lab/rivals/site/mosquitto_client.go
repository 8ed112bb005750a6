//go:build linux

package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"math"
	"net"
	"os"

	"github.com/eclipse/paho.mqtt.golang/packets"
)

// These clients write many packets at a time, so that the broker limits the rate. With
// `mosquitto_pub -l` and mosquitto_sub, a burst is several times slower.

// flushingReader flushes a buffer before each read, because the read may wait.
type flushingReader struct {
	from   io.Reader
	buffer *bufio.Writer
}

func (r flushingReader) Read(p []byte) (int, error) {
	check(r.buffer.Flush())
	return r.from.Read(p)
}

// dialMQTT opens a clean session of MQTT 3.1.1.
func dialMQTT(addr string) (conn net.Conn) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(certFile)))
	until(func() (err error) {
		conn, err = tls.Dial("tcp", addr, &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13})
		return err
	})
	connect := packets.ConnectPacket{ProtocolName: "MQTT", ProtocolVersion: 4, CleanSession: true}
	connect.MessageType = packets.Connect
	check(connect.Write(conn))
	check(packets.ConnErrors[nextPacket[*packets.ConnackPacket](conn).ReturnCode])
	return conn
}

func nextPacket[P packets.ControlPacket](from io.Reader) P {
	got := must(packets.ReadPacket(from))
	packet, ok := got.(P)
	if !ok {
		check(fmt.Errorf("the broker has sent %v in place of a %T", got, packet))
	}
	return packet
}

func sendMQTT(addr string) {
	conn := dialMQTT(addr)
	inFlight := make(chan struct{}, window)
	go func() {
		defer close(inFlight)
		out := bufio.NewWriter(conn) // It holds far fewer packets than the window.
		lines := bufio.NewScanner(flushingReader{os.Stdin, out})
		publish := packets.PublishPacket{TopicName: topic}
		publish.FixedHeader = packets.FixedHeader{MessageType: packets.Publish, Qos: 1}
		for lines.Scan() {
			publish.MessageID = publish.MessageID%math.MaxUint16 + 1
			publish.Payload = lines.Bytes()
			check(publish.Write(out))
			inFlight <- struct{}{}
		}
		check(lines.Err())
		check(out.Flush())
	}()
	for range inFlight {
		nextPacket[*packets.PubackPacket](conn)
	}
}

func readMQTT(addr string) {
	conn := dialMQTT(addr)
	subscribe := packets.SubscribePacket{MessageID: 1, Topics: []string{topic}, Qoss: []byte{1}}
	subscribe.FixedHeader = packets.FixedHeader{MessageType: packets.Subscribe, Qos: 1}
	check(subscribe.Write(conn))
	nextPacket[*packets.SubackPacket](conn)

	arrived := make(chan *packets.PublishPacket, window)
	go func() {
		for {
			arrived <- nextPacket[*packets.PublishPacket](conn)
		}
	}()
	acks := bufio.NewWriter(conn)
	out := bufio.NewWriter(os.Stdout)
	for message := range arrived {
		must(out.Write(message.Payload))
		check(out.WriteByte('\n'))
		ack := packets.PubackPacket{MessageID: message.MessageID}
		ack.MessageType = packets.Puback
		check(ack.Write(acks))
		if len(arrived) == 0 {
			check(out.Flush())
			check(acks.Flush())
		}
	}
}
