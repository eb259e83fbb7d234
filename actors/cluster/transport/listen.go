package transport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"syscall"
)

// A node keeps its port across restarts. It picks one below the ephemeral range (32768 and up by default on Linux),
// so that the kernel does not give the port to another socket while the node is down.
const (
	firstAutoPort   = 20000
	autoPortCount   = 10000
	maxPortAttempts = 100
)

// Listen listens on addr. If the port is 0, it prefers previous, the node's last address on that host, and
// otherwise picks a free port.
func Listen(addr, previous string) (l net.Listener, err error) {
	host, isAuto := strings.CutSuffix(addr, ":0")
	if !isAuto {
		return net.Listen("tcp", addr)
	}
	if previous != addr && strings.HasPrefix(previous, host+":") {
		if l, err := net.Listen("tcp", previous); err == nil {
			return l, nil
		}
	}
	for range maxPortAttempts {
		port := firstAutoPort + rand.IntN(autoPortCount)
		l, err = net.Listen("tcp", host+":"+strconv.Itoa(port))
		if !errors.Is(err, syscall.EADDRINUSE) {
			break
		}
	}
	return l, err
}

// FreeAddress checks that the node can listen on addr. It returns addr, with port 0 replaced by a free
// port.
func FreeAddress(addr string) (string, error) {
	l, err := Listen(addr, "")
	if err != nil {
		return "", fmt.Errorf("listen for other nodes (cluster.listen): %w", err)
	}
	if strings.HasSuffix(addr, ":0") {
		addr = l.Addr().String()
	}
	return addr, l.Close()
}
