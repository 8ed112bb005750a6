package discovery

// Rejoin leaves and rejoins the multicast group on every interface, so that the operating system sends new membership reports
// to the switches. It returns immediately, and Changes signals when the work is done. The system sends no report while another
// socket on this host is in the group.
func (m *Multicast) Rejoin() {
	m.rejoin.Store(true)
	m.lookNow()
}

// renew leaves the group on an interface and joins it again. It returns nil if that fails.
func (m *Multicast) renew(p *member, failed map[string]string) *member {
	m.leave(p.Interface)
	if m.tryJoin(p.place, p.patience, failed) == nil {
		return nil
	}
	return p // keep the existing member, which records whether multicast works on the interface
}
