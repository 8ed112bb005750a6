package network

func (net *Network) FillSeqKV() { net.services[0].store.bytes = maxStoreBytes }

func (net *Network) SeedServices(seed uint64) { net.services = newServices(seed) }

func (net *Network) SetTap(tap Tap) { net.tap = tap }

const (
	MaxFruitless = maxFruitless
	StormBurst   = stormBurst
	StormRate    = stormRate
)
