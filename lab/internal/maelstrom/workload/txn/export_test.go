package txn

const (
	AnomalyG0      = anomalyG0
	AnomalyG1b     = anomalyG1b
	BurstReads     = burstReads
	LoneWriteEvery = loneWriteEvery
)
