package servertest

import (
	"fmt"
	"os"
	"sync/atomic"
)

var addrCount atomic.Uint32

// UniqueAddr returns an address with port 0 on a loopback IP that no other test uses. A server can
// therefore restart on the same port without another test taking it.
func UniqueAddr() string {
	n := addrCount.Add(1)
	return fmt.Sprintf("127.%d.%d.%d:0", 1+os.Getpid()%127, n/254%256, 1+n%254)
}
