package cli

// isBookkeeping reports whether a header is one that the MQTT server adds for itself. A line of text leaves those out, so that
// a will or a retained message looks as its client sent it.
func isBookkeeping(key string) bool {
	return key == "mqtt-from" || key == "mqtt-writer" || key == "mqtt-will" || key == "mqtt-after" || key == "mqtt-shown"
}
