package adminapi

import (
	"net"
	"syscall"
)

// peerOf returns the uid of a Unix socket's peer, using SO_PEERCRED. On error it returns -1, which matches
// no user.
func peerOf(c *net.UnixConn) (uid int, known bool) {
	const nobody = -1
	uid = nobody
	raw, err := c.SyscallConn()
	if err != nil {
		return uid, true
	}
	err = raw.Control(func(fd uintptr) {
		if peer, err := syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED); err == nil {
			uid = int(peer.Uid)
		}
	})
	if err != nil {
		return nobody, true
	}
	return uid, true
}
