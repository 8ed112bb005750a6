package display

// isBookkeeping reports whether key names a header that the MQTT server adds for its internal use.
// The text output omits these headers, so that a will or a retained message looks as its client
// sent it.
func isBookkeeping(key string) bool {
	return key == "mqtt-from" || key == "mqtt-writer" || key == "mqtt-will" || key == "mqtt-after" || key == "mqtt-shown"
}
