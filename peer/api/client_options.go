package api

import (
	"fmt"

	"hearsay/peer/node"
)

// The client takes the options of package node, but the API cannot carry all of them. Each field
// is either obeyed or refused here, because a field that is dropped makes a call succeed wrongly.

func refuseField(field, remedy string) error {
	return fmt.Errorf("%w: this call of the API cannot obey Post.%s: %s", node.ErrBadPost, field, remedy)
}

// checkPost refuses the fields that no route carries.
func checkPost(post *node.Post) error {
	switch {
	case post.Replaces != "":
		return refuseField("Replaces", "embed a node for a conditional write")
	case post.Async:
		return refuseField("Async", "set Copies to node.Unsynced, or send many messages with PostLines or Import")
	case post.Bulk:
		return refuseField("Bulk", "use Import, and give each line an idempotency_key")
	}
	return nil
}

// checkBatch is checkPost for the options of a batch.
func checkBatch(post *node.Post) error {
	switch {
	case post.Key != "":
		return refuseField("Key", "use Import, and give each line an idempotency_key")
	case post.Single:
		return refuseField("Single", "send one message with Post")
	}
	return checkPost(post)
}

// checkRequest is checkPost for a request, which is always transient.
func checkRequest(post *node.Post) error {
	switch {
	case post.Keep || post.Key != "" || post.Copies != 0:
		return refuseField("Keep, Key or Copies", "a request is transient, so leave them out")
	case post.TTL != 0:
		return refuseField("TTL", "set AskOptions.Timeout")
	case post.Hidden || post.Single:
		return refuseField("Hidden or Single", "leave them out, or embed a node")
	}
	return checkPost(post)
}

// checkReply refuses the fields that [node.Node.Reply] refuses.
func checkReply(post *node.Post) error {
	if post.Topic != "" || post.Keep || post.Key != "" {
		return refuseField("Topic, Keep or Key", "a reply is transient and has the topic that its request names, so leave them out")
	}
	return nil
}
