package control

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"
)

// maxSockets bounds how many lines of each of the kernel's tables are read.
const maxSockets = 100_000

// socketOwner is the user whose socket on this machine has these two ends, or -1. The kernel lists all sockets. One that was
// opened for IPv6 is in a table of its own, even if it talks IPv4.
func socketOwner(local, remote netip.AddrPort) (uid int) {
	here, there := kernelForm(local), kernelForm(remote)
	for file, from := range map[string]int{"/proc/net/tcp": 24, "/proc/net/tcp6": 0} { // an IPv4 address is the last 8 digits
		f, err := os.Open(file)
		if err != nil {
			continue
		}
		defer f.Close()
		lines := bufio.NewScanner(f)
		for n := 0; lines.Scan() && n < maxSockets; n++ {
			//   sl  local_address rem_address   st tx_queue:rx_queue tr:tm->when retrnsmt   uid …
			if w := strings.Fields(lines.Text()); len(w) > 7 && w[1] == here[from:] && w[2] == there[from:] {
				if uid, err := strconv.Atoi(w[7]); err == nil {
					return uid
				}
			}
		}
	}
	return -1
}

// kernelForm is an address as /proc/net/tcp6 has it: four numbers in this machine's byte order, and the port.
func kernelForm(a netip.AddrPort) (form string) {
	b := a.Addr().As16()
	for i := 0; i < len(b); i += 4 {
		form += fmt.Sprintf("%08X", binary.NativeEndian.Uint32(b[i:]))
	}
	return fmt.Sprintf("%s:%04X", form, a.Port())
}
