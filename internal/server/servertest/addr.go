package servertest

import (
	"fmt"
	"os"
	"sync/atomic"
)

var addrCount atomic.Uint32

// UniqueAddr returns a loopback address with port 0 on an IP address that no other test uses. The port of a listener there
// stays free while its server is stopped.
func UniqueAddr() string {
	n := addrCount.Add(1)
	return fmt.Sprintf("127.%d.%d.%d:0", 1+os.Getpid()%127, n/254%256, 1+n%254)
}
