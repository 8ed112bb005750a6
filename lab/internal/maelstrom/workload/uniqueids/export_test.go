package uniqueids

const AnomalyDuplicateID = anomalyDuplicateID
