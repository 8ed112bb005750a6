package send

import (
	"errors"
	"fmt"
	"time"
)

const (
	// turnPause is the pause before a request is repeated.
	turnPause = time.Second
	// turnWithin limits the repetitions of one request. After it, the command fails. It is a guess.
	turnWithin = 5 * time.Minute
)

// lostTurn is in the error of a request that has published nothing, because the peer was busy with
// other clients.
type lostTurn interface {
	error
	LostTurn()
}

// untilItsTurn repeats a request while it only loses its turn, for up to turnWithin. A peer that
// makes no progress returns another error.
func untilItsTurn[Result any](request func() (Result, error)) (Result, error) {
	for began := time.Now(); ; {
		result, err := request()
		if _, lost := errors.AsType[lostTurn](err); !lost {
			return result, err
		}
		if time.Since(began) >= turnWithin {
			return result, fmt.Errorf("other senders have kept the peer busy for %v: %w", turnWithin, err)
		}
		time.Sleep(turnPause)
	}
}
