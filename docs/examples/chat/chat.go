// Command chat is a peer of another messaging system, for docs/other-systems.md. It sends each line
// of its input once, by multicast, so a partition loses messages.
package main

import (
	"bufio"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
)

func main() {
	self := os.Getenv("PEER_NAME") + ": "
	group := &net.UDPAddr{IP: net.IPv4(239, 1, 2, 3), Port: 5000}
	in, err := net.ListenMulticastUDP("udp4", nil, group)
	if err != nil {
		log.Fatal(err)
	}
	out, err := net.DialUDP("udp4", nil, group)
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			if _, err := fmt.Fprint(out, self, lines.Text()); err != nil {
				log.Print(err)
			}
		}
	}()
	for buf := make([]byte, 64<<10); ; {
		n, err := in.Read(buf)
		if err != nil {
			log.Fatal(err)
		}
		if message := string(buf[:n]); !strings.HasPrefix(message, self) {
			fmt.Println(message)
		}
	}
}
