package clustertest

import (
	"encoding/json"

	"hearsay/lab/internal/maelstrom/protocol"
)

// Table is the registers of a node, by the JSON of their keys.
type Table map[string]json.RawMessage

func IsWrite(s [3]json.RawMessage) bool { return string(s[0]) == `"w"` }

// Step runs one step of a transaction, and fills in its value if it is a read.
func (db Table) Step(q *Asked, i int) {
	s := &q.Body.Txn[i]
	if IsWrite(*s) {
		db[string(s[1])] = s[2]
	} else {
		s[2] = db[string(s[1])]
	}
}

func (db Table) Run(q *Asked) {
	for i := range q.Body.Txn {
		db.Step(q, i)
	}
}

func (q *Asked) AnswerTxn() { q.Answer("txn", protocol.MustMarshal(q.Body.Txn)) }

// Handle applies a request, and answers it.
func (db Table) Handle(q *Asked) {
	db.Run(q)
	q.AnswerTxn()
}

// ShowEarly lets each transaction read the last writes of those that run beside it, but only from the keys that match.
func (db Table) ShowEarly(matches func(reader *Asked, key string) bool) Program {
	return func(requests []*Asked) {
		for _, q := range requests {
			view := Table{}
			for _, other := range requests {
				for _, s := range other.Body.Txn {
					if other != q && IsWrite(s) && matches(q, string(s[1])) {
						view[string(s[1])] = s[2]
					}
				}
			}
			for _, s := range q.Body.Txn {
				if view[string(s[1])] == nil {
					view[string(s[1])] = db[string(s[1])]
				}
			}
			view.Run(q)
		}
		for _, q := range requests {
			for i, s := range q.Body.Txn {
				if IsWrite(s) {
					db.Step(q, i)
				}
			}
			q.AnswerTxn()
		}
	}
}
