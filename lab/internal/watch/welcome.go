package watch

import "hearsay/lab/internal/fleet"

// Welcome has what the page needs for its first view. Each field is empty until it is known.
type Welcome struct {
	// Formed is the ID of the trace that shows how the mesh formed.
	Formed string `json:"formed,omitempty"`
	// Greeting is the ID of the message that the lab has sent by itself.
	Greeting string `json:"greeting,omitempty"`
	// KillPrefix, followed by a peer's number, is a command that kills the peer's container.
	KillPrefix string `json:"kill_prefix,omitempty"`
	// Victim is the peer whose death would have led to the most new links when the mesh had formed.
	Victim int `json:"victim,omitempty"`
}

// Welcome calls change to fill in fields of State.Welcome. It must not call the Watch.
func (w *Watch) Welcome(change func(*Welcome)) {
	defer w.lock()()
	w.model.feed.changeWelcome(change)
	w.nudge()
}

// Formed declares that the first peers have all arrived. Later ones get a fault that says they joined.
func (w *Watch) Formed() {
	defer w.lock()()
	w.model.formation.close()
}

// Describe supplies the topic and the text of a hidden message. Peers report such a message only
// in their spans, so it appears in the views once the first of them has arrived.
func (w *Watch) Describe(id string, post *fleet.Post) {
	defer w.lock()()
	led := w.model.ledger
	msg := led.messageOrNew(id, led.env.now)
	told := &fleet.Message{Text: string(post.Text), Topic: post.Topic, Transient: post.Transient}
	led.describe(msg, told)
	led.messages.touch(msg, led.env.now)
	w.nudge()
}

func (fd *feed) changeWelcome(change func(*Welcome)) { change(&fd.welcome) }

// addWelcome adds the welcome to a batch, if it differs from what was last sent.
func (fd *feed) addWelcome(b *Batch) {
	if fd.welcome != fd.sent.welcome {
		b.Welcome = fd.welcome
		fd.sent.welcome = fd.welcome
	}
}
