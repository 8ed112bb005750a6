package send

import (
	"errors"
	"time"
)

// turnPause is the pause before a request is repeated.
const turnPause = time.Second

// lostTurn is in the error of a request that has published nothing, because the peer was busy with
// other clients.
type lostTurn interface {
	error
	LostTurn()
}

// untilItsTurn repeats a request for as long as it only loses its turn. A peer that makes no
// progress returns another error.
func untilItsTurn[Result any](request func() (Result, error)) (Result, error) {
	for {
		result, err := request()
		if _, lost := errors.AsType[lostTurn](err); !lost {
			return result, err
		}
		time.Sleep(turnPause)
	}
}
