package filter

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// The filter sits at the interface's ingress hook and looks at the sender's hardware address, so it
// takes everything that a pulled cable would take: TCP, multicast and ARP at once. When both sides of a cut
// have such a filter, nothing passes either way. What the machine itself sends through the bridge comes
// from the bridge's own address and still passes: that is how a lab goes on asking a peer how it does.
//
// In nft's language, for each interface and address; the second drops a twentieth:
//
//	table netdev hand {
//		chain eth0 {
//			type filter hook ingress device eth0 priority 0; policy accept;
//			ether saddr 02:42:ac:12:00:03 drop
//			ether saddr 02:42:ac:12:00:04 numgen random mod 10000 < 500 drop
//		}
//	}
const table = "hand"

// Set drops what comes in on these interfaces from some stations. It also drops the datagrams that go
// out to a Range, because a station that has just started has no filter of its own yet. TCP needs no
// such rule, since its handshake fails. A kernel without the egress hook of Linux 5.16 lets them out.
func Set(devices []string, drops []Drop) error {
	ranges := slices.DeleteFunc(slices.Clone(drops), func(d Drop) bool { return d.From != nil })
	err := set(devices, drops, ranges)
	if len(ranges) > 0 && errors.Is(err, unix.EOPNOTSUPP) {
		return set(devices, drops, nil)
	}
	return err
}

func set(devices []string, incoming, outgoing []Drop) error {
	b := newBatch()
	b.forget()
	b.newTable()
	for _, d := range devices {
		b.newChain(d, d, unix.NF_NETDEV_INGRESS)
		for _, drop := range incoming {
			b.drop(d, drop.match(), drop.Share)
		}
		out := d + "/out" // No interface has a slash in its name.
		if len(outgoing) > 0 {
			b.newChain(out, d, unix.NF_NETDEV_EGRESS)
		}
		for _, drop := range outgoing {
			b.drop(out, drop.matchOutgoing(), drop.Share)
		}
	}
	b.newTable() // This changes nothing. Its answer comes after the error of any rule.
	return b.send()
}

// Clear drops nothing more.
func Clear() error {
	b := newBatch()
	b.forget()
	return b.send()
}

// A batch is a transaction of nf_tables: it is done whole, or not at all.
type batch struct {
	out  []byte
	wait int // answers to come
}

func newBatch() *batch {
	b := &batch{}
	b.message(unix.NFNL_MSG_BATCH_BEGIN, 0, unix.AF_UNSPEC, unix.NFNL_SUBSYS_NFTABLES, nil)
	return b
}

func (b *batch) newTable() {
	b.ask(unix.NFT_MSG_NEWTABLE, unix.NLM_F_CREATE, str(unix.NFTA_TABLE_NAME, table))
}

// forget deletes the table and all that is in it. To make a table that is there is no error, to delete
// one that is not there is.
func (b *batch) forget() {
	b.newTable()
	b.ask(unix.NFT_MSG_DELTABLE, 0, str(unix.NFTA_TABLE_NAME, table))
}

func (b *batch) newChain(name, device string, hook uint32) {
	b.ask(unix.NFT_MSG_NEWCHAIN, unix.NLM_F_CREATE,
		str(unix.NFTA_CHAIN_TABLE, table),
		str(unix.NFTA_CHAIN_NAME, name),
		nest(unix.NFTA_CHAIN_HOOK,
			num(unix.NFTA_HOOK_HOOKNUM, hook),
			num(unix.NFTA_HOOK_PRIORITY, 0),
			str(unix.NFTA_HOOK_DEV, device)),
		str(unix.NFTA_CHAIN_TYPE, "filter"))
}

// These are offsets in the Ethernet and IPv4 headers.
const (
	etherDestination, etherSource, etherType = 0, 6, 12
	ipProtocol, ipSource, ipDestination      = 9, 12, 16
)

// match returns the expressions that select the incoming frames of a Drop.
func (d Drop) match() [][]byte {
	if d.From == nil {
		return d.matchRange(ipSource)
	}
	rule := [][]byte{load(unix.NFT_PAYLOAD_LL_HEADER, etherSource, 6), compare(unix.NFT_CMP_EQ, d.From)}
	if d.PassARP {
		rule = append(rule, matchType(unix.NFT_CMP_NEQ, unix.ETH_P_ARP)...)
	}
	return rule
}

// matchOutgoing selects the packets to the Range. It leaves out broadcasts, which are also for the
// sender's own side. It leaves out TCP too, which gives a connection up early if it cannot send locally.
func (d Drop) matchOutgoing() [][]byte {
	return append(d.matchRange(ipDestination),
		load(unix.NFT_PAYLOAD_LL_HEADER, etherDestination, 6),
		compare(unix.NFT_CMP_NEQ, slices.Repeat([]byte{0xff}, 6)),
		load(unix.NFT_PAYLOAD_NETWORK_HEADER, ipProtocol, 1),
		compare(unix.NFT_CMP_NEQ, []byte{unix.IPPROTO_TCP}))
}

// matchRange selects the IPv4 packets whose address at that offset is in the Range.
func (d Drop) matchRange(offset uint32) [][]byte {
	return append(matchType(unix.NFT_CMP_EQ, unix.ETH_P_IP),
		load(unix.NFT_PAYLOAD_NETWORK_HEADER, offset, 4),
		compare(unix.NFT_CMP_GTE, d.Range[0].AsSlice()),
		compare(unix.NFT_CMP_LTE, d.Range[1].AsSlice()))
}

func matchType(op uint32, protocol uint16) [][]byte {
	return [][]byte{load(unix.NFT_PAYLOAD_LL_HEADER, etherType, 2), compare(op, binary.BigEndian.AppendUint16(nil, protocol))}
}

// load reads a field of a header, for the comparisons that follow.
func load(header, offset, length uint32) []byte {
	return expression("payload",
		num(unix.NFTA_PAYLOAD_DREG, unix.NFT_REG_1),
		num(unix.NFTA_PAYLOAD_BASE, header),
		num(unix.NFTA_PAYLOAD_OFFSET, offset),
		num(unix.NFTA_PAYLOAD_LEN, length))
}

func (b *batch) drop(chain string, rule [][]byte, share float64) {
	if share < 1 {
		rule = append(rule, lottery(share)...)
	}
	rule = append(rule, expression("immediate",
		num(unix.NFTA_IMMEDIATE_DREG, unix.NFT_REG_VERDICT),
		nest(unix.NFTA_IMMEDIATE_DATA,
			nest(unix.NFTA_DATA_VERDICT, num(unix.NFTA_VERDICT_CODE, 0 /* NF_DROP */)))))
	// The answers to hundreds of rules would not fit into the socket's buffer.
	b.tell(unix.NFT_MSG_NEWRULE, unix.NLM_F_CREATE|unix.NLM_F_APPEND,
		str(unix.NFTA_RULE_TABLE, table),
		str(unix.NFTA_RULE_CHAIN, chain),
		nest(unix.NFTA_RULE_EXPRESSIONS, rule...))
}

func compare(op uint32, with []byte) []byte {
	return expression("cmp",
		num(unix.NFTA_CMP_SREG, unix.NFT_REG_1),
		num(unix.NFTA_CMP_OP, op),
		nest(unix.NFTA_CMP_DATA, attribute(unix.NFTA_DATA_VALUE, with)))
}

// lottery goes on with the rule for a share of what gets there. The number that is drawn is in the machine's order,
// and what is less than what is only known in the network's.
func lottery(share float64) [][]byte {
	const tickets = 10000
	return [][]byte{
		expression("numgen",
			num(unix.NFTA_NG_DREG, unix.NFT_REG_1),
			num(unix.NFTA_NG_MODULUS, tickets),
			num(unix.NFTA_NG_TYPE, unix.NFT_NG_RANDOM)),
		expression("byteorder",
			num(unix.NFTA_BYTEORDER_SREG, unix.NFT_REG_1),
			num(unix.NFTA_BYTEORDER_DREG, unix.NFT_REG_1),
			num(unix.NFTA_BYTEORDER_OP, unix.NFT_BYTEORDER_HTON),
			num(unix.NFTA_BYTEORDER_LEN, 4),
			num(unix.NFTA_BYTEORDER_SIZE, 4)),
		compare(unix.NFT_CMP_LT, binary.BigEndian.AppendUint32(nil, uint32(share*tickets))),
	}
}

// ask adds one request, which the kernel is to answer.
func (b *batch) ask(kind, flags int, attributes ...[]byte) {
	b.tell(kind, flags|unix.NLM_F_ACK, attributes...)
	b.wait++
}

// tell adds one request, which the kernel answers only if it fails.
func (b *batch) tell(kind, flags int, attributes ...[]byte) {
	b.message(unix.NFNL_SUBSYS_NFTABLES<<8|kind, flags, unix.NFPROTO_NETDEV, 0, slices.Concat(attributes...))
}

// message adds a netlink header, an nfnetlink header and a body.
func (b *batch) message(kind, flags int, family byte, resource uint16, body []byte) {
	const header = unix.NLMSG_HDRLEN + 4
	m := binary.NativeEndian.AppendUint32(nil, uint32(header+len(body)))
	m = binary.NativeEndian.AppendUint16(m, uint16(kind))
	m = binary.NativeEndian.AppendUint16(m, uint16(flags|unix.NLM_F_REQUEST))
	m = append(m, make([]byte, 8)...) // sequence number and port: there is one batch, and one asker
	m = append(m, family, unix.NFNETLINK_V0)
	m = binary.BigEndian.AppendUint16(m, resource)
	b.out = append(b.out, append(m, body...)...)
}

func (b *batch) send() error {
	b.message(unix.NFNL_MSG_BATCH_END, 0, unix.AF_UNSPEC, unix.NFNL_SUBSYS_NFTABLES, nil)
	return b.exchange(unix.NETLINK_NETFILTER)
}

// exchange sends what is in the batch, and reads the answers.
func (b *batch) exchange(family int) error {
	s, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, family)
	if err != nil {
		return os.NewSyscallError("netlink", err)
	}
	defer unix.Close(s)
	// The kernel has answered by the time that the request is sent; the timeout is for a kernel that never will.
	if err := unix.SetsockoptTimeval(s, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Sec: 2}); err != nil {
		return os.NewSyscallError("setsockopt", err)
	}
	if err := unix.Sendto(s, b.out, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return os.NewSyscallError("send to netlink", err)
	}
	buf := make([]byte, 64<<10)
	for b.wait > 0 {
		n, _, err := unix.Recvfrom(s, buf, 0)
		if err != nil {
			return os.NewSyscallError("receive from netlink", err)
		}
		if err := b.answers(buf[:n]); err != nil {
			return err
		}
	}
	return nil
}

// answers reads a datagram of NLMSG_ERROR messages, one for each request; the error zero means done.
func (b *batch) answers(in []byte) error {
	for len(in) >= unix.NLMSG_HDRLEN+4 {
		size := int(binary.NativeEndian.Uint32(in))
		if binary.NativeEndian.Uint16(in[4:]) != unix.NLMSG_ERROR {
			return fmt.Errorf("netlink answered with a message of type %d", binary.NativeEndian.Uint16(in[4:]))
		}
		if code := int32(binary.NativeEndian.Uint32(in[unix.NLMSG_HDRLEN:])); code != 0 {
			return os.NewSyscallError("netlink", unix.Errno(-code))
		}
		b.wait--
		in = in[min(len(in), (size+3)&^3):]
	}
	return nil
}

// The attributes of nf_tables: a length, a type, and a value padded to four bytes. Numbers are big endian.

func attribute(kind int, value []byte) []byte {
	out := binary.NativeEndian.AppendUint16(nil, uint16(4+len(value)))
	out = binary.NativeEndian.AppendUint16(out, uint16(kind))
	out = append(out, value...)
	return append(out, make([]byte, -len(out)&3)...)
}

func str(kind int, s string) []byte { return attribute(kind, append([]byte(s), 0)) }

func num(kind int, n uint32) []byte { return attribute(kind, binary.BigEndian.AppendUint32(nil, n)) }

func nest(kind int, inner ...[]byte) []byte {
	return attribute(kind|unix.NLA_F_NESTED, slices.Concat(inner...))
}

func expression(name string, data ...[]byte) []byte {
	return nest(unix.NFTA_LIST_ELEM, str(unix.NFTA_EXPR_NAME, name), nest(unix.NFTA_EXPR_DATA, data...))
}
