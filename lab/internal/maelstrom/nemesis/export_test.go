package nemesis

func (nem *Nemesis) MissedRounds() int { return nem.missed }

func (nem *Nemesis) GuessedLeader() int { return nem.roles.leader }

func FaultNames() (names []Fault) {
	for _, f := range aimedFaults() {
		names = append(names, f.name)
	}
	return names
}

const (
	BlindCut       = blindCut
	ElectionWithin = electionWithin
	MaxMisses      = maxMisses
)

func (nem *Nemesis) GuessedHeartbeat() string { return nem.roles.heartbeat }
