//go:build !linux

package adminapi

import "net"

// peerOf cannot identify the peer on this platform, so the socket is protected only by its owner-only file
// mode.
func peerOf(*net.UnixConn) (uid int, known bool) { return 0, false }
