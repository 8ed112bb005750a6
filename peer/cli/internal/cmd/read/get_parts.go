package read

import (
	"context"
	"fmt"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/internal/format/parts"
)

// wholePayload returns a value's payload. It reassembles a large MQTT payload that was stored in parts.
func wholePayload(client *api.Client, value *api.Message) ([]byte, error) {
	f := parts.ManifestIn(value.AllHeaders())
	if f.Count == 0 {
		return value.Payload(), nil
	}
	snapshot, err := client.Snapshot(context.Background(), parts.Of(value.Topic)+"+")
	if err != nil {
		return nil, err
	}
	texts := map[int][]byte{}
	for _, part := range snapshot.Values {
		texts[parts.Index(part.Topic)] = part.Payload()
	}
	payload, whole := f.Join(texts)
	if !whole {
		return nil, fmt.Errorf("%q has a large MQTT payload, and parts of it are missing or being replaced: try again, or publish it again", value.Topic)
	}
	return payload, nil
}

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
