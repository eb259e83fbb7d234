package servertest

import (
	"fmt"
	"math/rand/v2"
)

// UniqueAddr returns an address on loopback that nothing else uses, so that the port of a node stays free while it is stopped.
func UniqueAddr() string {
	return fmt.Sprintf("127.77.%d.%d:0", rand.IntN(256), 1+rand.IntN(254))
}
