package doctor

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net"
	"strings"

	"hearsay/internal/core/doctor"
	"hearsay/peer/cli/internal/target"
	"hearsay/peer/node"
)

// surveyMQTT collects the doctor's observations about the MQTT server. It checks the MQTT flags and
// their files, and asks the running peer about its MQTT clients.
func (c *Cmd) surveyMQTT(ctx context.Context, running bool) (seen doctor.MQTT) {
	err := c.CheckMQTT()
	unreadable, isPath := errors.AsType[*fs.PathError](err)
	if err != nil && (!isPath || !c.closedToUser(unreadable.Path, err)) {
		seen.Err = err.Error()
	}
	if cfg := c.MQTTConfig(); cfg != nil {
		for _, w := range cfg.Warnings() {
			seen.Doubts = append(seen.Doubts, doctor.Doubt{Text: w.Text, Remedy: w.Remedy})
		}
	}
	var status *node.MQTTStatus
	if running {
		status = c.runningStatus(ctx).MQTT
	}
	if status != nil {
		seen.Listeners = status.Listeners
		seen.Connections = status.Connections
		seen.Refused = status.Refused
		seen.Missed = status.KnownLosses
		seen.Gaps = status.Missed - min(status.KnownLosses, status.Missed)
		return seen
	}
	if seen.Err != "" || c.MQTTConfig() == nil {
		return seen
	}
	for _, addr := range c.MQTT {
		_, hostPort, found := strings.Cut(addr, "://")
		if !found {
			hostPort = addr
		}
		l, err := net.Listen("tcp", hostPort)
		if err != nil {
			seen.Unusable = append(seen.Unusable, doctor.Service{Flag: "mqtt", Taken: node.PortTaken(err), Err: err.Error()})
			continue
		}
		_ = l.Close() // the listener only tested that the port is free
		seen.Free = append(seen.Free, addr)
	}
	return seen
}

// mqttStatus is the parts of a peer's status that concern MQTT.
type mqttStatus struct {
	MQTT     *node.MQTTStatus
	Bridge   *node.BridgeStatus
	Warnings []node.Warning
}

// runningStatus returns the status of the peer that `hearsay status` would find, or the zero value if that fails.
func (c *Cmd) runningStatus(ctx context.Context) (status mqttStatus) {
	client, err := target.Peer{Socket: c.Socket, KeyFile: c.KeyFile}.Client()
	if err != nil {
		return status
	}
	ctx, cancel := context.WithTimeout(ctx, statusFor)
	defer cancel()
	if answer, err := client.Status(ctx); err != nil || json.Unmarshal(answer, &status) != nil {
		return mqttStatus{}
	}
	return status
}

// surveyBridge collects the doctor's observations about the MQTT bridge. It checks the bridge flags
// and their files, and asks the running peer for the bridge's status. It does not dial the remote
// broker, because a second connection with the same client ID would disconnect the running bridge.
func (c *Cmd) surveyBridge(ctx context.Context, running bool) (seen doctor.Bridge) {
	err := c.CheckBridge()
	unreadable, isPath := errors.AsType[*fs.PathError](err)
	if err != nil && (!isPath || !c.closedToUser(unreadable.Path, err)) {
		seen.Err = err.Error()
	}
	seen.Wanted = c.BridgeConfig() != nil
	if !running {
		return seen
	}
	status := c.runningStatus(ctx)
	if b := status.Bridge; b != nil {
		seen.State = b.State
		seen.Addr = b.Addr
	}
	for _, w := range status.Warnings {
		if strings.HasPrefix(w.Cause, "bridge-") {
			seen.Troubles = append(seen.Troubles, doctor.Finding{Cause: doctor.Cause(w.Cause), Text: w.Text, Remedy: w.Remedy})
		}
	}
	return seen
}
