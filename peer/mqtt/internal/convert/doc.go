// Package convert converts between MQTT packets and the messages of a node. It names the headers and the user properties for that.
package convert
