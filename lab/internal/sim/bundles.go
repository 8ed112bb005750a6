package sim

func (h *Host) startBundler() { h.bundler = h.mesh.StartBundler(h.setMachineRecord) }

// tendBundles lets the peer write the bundles that are due, and reports whether it has published a message.
func (h *Host) tendBundles() (published bool) {
	if h.down || h.sender != nil {
		return false
	}
	h.bundler.Tend(h.local())
	return h.publisher.publishIfQueued()
}
