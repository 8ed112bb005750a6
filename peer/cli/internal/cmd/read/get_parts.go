package read

import (
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/internal/format/parts"
)

// warnOfMissingParts warns if the output of `get --json` is incomplete as a backup. A large MQTT
// payload is stored in parts on separate topics, and its own topic has only a placeholder. If the
// parts are not in values, an import would restore only the placeholder.
func warnOfMissingParts(values []api.Message, s *iostreams.Streams) {
	exported := map[string]bool{}
	for i := range values {
		exported[values[i].Topic] = true
	}
	var heads []string
	for i := range values {
		if parts.ManifestIn(values[i].AllHeaders()).Count > 0 && !exported[parts.Of(values[i].Topic)+"0"] {
			heads = append(heads, values[i].Topic)
		}
	}
	if len(heads) > 0 {
		s.Sayf("warning: the output lacks the content of large MQTT payloads (%d, such as %q); for a backup, add their parts: %s get --json '#' '%s#'",
			len(heads), heads[0], s.Program, parts.Topics)
	}
}
