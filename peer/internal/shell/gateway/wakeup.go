package gateway

// Subscription stands for *node.Subscription. It is an interface because package node imports this package.
type Subscription interface{ Position() string }

// OnChange has notify called whenever the subscription's Position, Opening or SharesName may have
// changed, and when the node's keys have. Any goroutine may call notify, which must not block.
// The HTTP server thus need not poll for changes that no message announces. Package node assigns
// this variable.
var OnChange func(s Subscription, notify func())
