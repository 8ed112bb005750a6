//go:build linux

package main

import (
	"fmt"
	"net"
	"os/exec"
)

// mosquittoConfig has persistence, with which Mosquitto saves its state every half hour. It lifts
// the limit of the queue, which would drop messages of a burst. A window of more than the default
// 20 messages does not raise the rate.
// Without "user root", a broker that root starts switches to a user that cannot read the folder.
const mosquittoConfig = `listener %s %s
certfile %s
keyfile %s
allow_anonymous true
persistence true
max_queued_messages 0
set_tcp_nodelay %t
user root
`

// mosquitto is one broker. Nagle's algorithm may help a burst and delay a single message, so both
// settings are measured.
type mosquitto struct{ noDelay bool }

func (m mosquitto) start(s *site) {
	program, err := exec.LookPath("mosquitto")
	if err != nil {
		program = "/usr/sbin/mosquitto"
	}
	host, port, err := net.SplitHostPort(freeAddrs(1)[0])
	check(err)
	s.writeCertificate()
	s.writeFile("mosquitto.conf", fmt.Appendf(nil, mosquittoConfig, port, host, certFile, keyFile, m.noDelay))
	s.startBroker(program, "-c", "mosquitto.conf")
	s.useOwnClients("mqtt", net.JoinHostPort(host, port))
}
