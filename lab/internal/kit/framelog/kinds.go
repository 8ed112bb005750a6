package framelog

// Kinds are the names of the web page's switches that show or hide kinds of frames. A scenario's caption lists the kinds that
// it explains.
var Kinds = []string{"messages", "IHAVE", "repair", "values", "links", "announce", "shuffle", "clock", "backfill", "heartbeats"}
