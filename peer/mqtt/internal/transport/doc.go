// Package transport has what a server and a bridge know of an MQTT connection: its address, its limits, and its buffered output.
package transport
