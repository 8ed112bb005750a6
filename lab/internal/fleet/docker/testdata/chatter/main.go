// Chatter sends its name, by UDP and over lasting TCP connections, to the first addresses of its
// container's networks. It begins at once and needs no DNS, so it finds each gap in a partition.
// Port 8080 serves the counts of what has arrived, such as {"tcp a": 7, "udp a": 9}.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"
)

var (
	mu     sync.Mutex
	counts = map[string]int{}
)

func main() {
	name := os.Args[1]
	log.Print("this is ", name)
	quit := make(chan os.Signal, 1)
	signal.Notify(quit, syscall.SIGQUIT) // It is the image's STOPSIGNAL.
	go receiveUDP(must(net.ListenPacket("udp4", ":9000")))
	go receiveTCP(must(net.Listen("tcp4", ":9000")))
	for _, addr := range must(net.InterfaceAddrs()) {
		ip := addr.(*net.IPNet).IP.To4()
		if ip == nil || ip.IsLoopback() {
			continue
		}
		for host := 2; host <= 7; host++ { // The first address is the gateway's.
			to := fmt.Sprintf("%d.%d.%d.%d:9000", ip[0], ip[1], ip[2], host)
			go send("udp", to, "udp "+name)
			go send("tcp", to, "tcp "+name)
		}
		broadcast := slices.Clone(ip)
		for i, bits := range addr.(*net.IPNet).Mask {
			broadcast[i] |= ^bits
		}
		go send("udp", broadcast.String()+":9000", "broadcast "+name)
	}
	go func() { log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(report))) }()
	<-quit
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func report(w http.ResponseWriter, _ *http.Request) {
	mu.Lock()
	defer mu.Unlock()
	_ = json.NewEncoder(w).Encode(counts)
}

func count(what string) {
	mu.Lock()
	defer mu.Unlock()
	counts[what]++
}

func send(protocol, to, line string) {
	for ; ; time.Sleep(100 * time.Millisecond) {
		conn, err := net.DialTimeout(protocol, to, 300*time.Millisecond)
		if err != nil {
			continue
		}
		for err == nil {
			_, err = fmt.Fprintln(conn, line)
			time.Sleep(20 * time.Millisecond)
		}
		_ = conn.Close()
	}
}

func receiveUDP(conn net.PacketConn) {
	for packet := make([]byte, 100); ; {
		if n, _, err := conn.ReadFrom(packet); err == nil && n > 0 {
			count(string(packet[:n-1]))
		}
	}
}

func receiveTCP(listener net.Listener) {
	for {
		lines := bufio.NewScanner(must(listener.Accept()))
		go func() {
			for lines.Scan() {
				count(lines.Text())
			}
		}()
	}
}
