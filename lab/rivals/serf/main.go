// Command serf is Serf, whose user events reach all members.
//
//   - EventBuffer is as large as the longest cut needs, in place of 512: members that find each other again exchange the
//     events that are in it, and so does one that joins. It shrinks in proportion where other systems get a shorter retention.
//   - ReconnectInterval, by which a member looks for lost ones, is the default, 30 seconds.
package main

import (
	"io"
	"time"

	"github.com/hashicorp/serf/serf"

	"hearsay/lab/rivals/plain"
)

func main() {
	events := make(chan serf.Event, 1<<14)
	c := serf.DefaultConfig()
	c.NodeName, c.EventCh, c.EventBuffer = plain.Name, events, int(1<<14*plain.Retain()/(10*time.Minute))
	c.LogOutput, c.MemberlistConfig.LogOutput = io.Discard, io.Discard
	s, err := serf.Create(c)
	plain.Must(err)
	go func() {
		for e := range events {
			if u, ok := e.(serf.UserEvent); ok {
				plain.Hear(u.Payload)
			}
		}
	}()
	plain.Until(func() error {
		_, err := s.Join([]string{"peer"}, false)
		return err
	})
	plain.Publish(func(message []byte) error { return s.UserEvent("said", message, false) })
}
