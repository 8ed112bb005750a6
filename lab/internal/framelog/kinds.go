package framelog

// Kinds are the names of the page's switches for frames. A scenario's caption names those that it is about.
var Kinds = []string{"messages", "IHAVE", "repair", "values", "links", "announce", "shuffle", "clock", "backfill", "heartbeats"}
