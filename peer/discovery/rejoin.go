package discovery

// Rejoin leaves the group on every interface and joins it again, so that the system reports the memberships to the switches.
// Changes tells when that is done. It does not wait. The system reports nothing while another socket of this machine is in the
// group.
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
	return p // with what is known of its hearing
}
