package wire

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"

	"github.com/pires/go-proxyproto"
)

// A proxy that forwards connections instead of requests can send the client's address
// before the first byte of the connection. It uses the PROXY protocol, version 2. The
// caller decides whether to trust the proxy.

const (
	proxyHeaderPrefix = 16 // bytes; the last two are the length of the rest
	// maxProxyHeaderBytes bounds a PROXY protocol header. 4 KiB: some proxies include the client's
	// certificate, which may have 2 KiB.
	maxProxyHeaderBytes = 4 << 10
)

// ParseProxyHeader reads the PROXY protocol header at the beginning of a connection. n is
// its size, or 0 if there is none. If b has fewer than n bytes, read that many and call
// again. The zero Addr means that the proxy opened the connection for itself.
func ParseProxyHeader(b []byte) (client netip.Addr, n int, err error) {
	begun := min(len(b), len(proxyproto.SIGV2))
	switch {
	case !bytes.Equal(b[:begun], proxyproto.SIGV2[:begun]):
		return client, 0, nil
	case len(b) < proxyHeaderPrefix:
		return client, proxyHeaderPrefix, nil
	}
	n = proxyHeaderPrefix + int(binary.BigEndian.Uint16(b[proxyHeaderPrefix-2:]))
	switch {
	case n > maxProxyHeaderBytes:
		return client, n, fmt.Errorf("the PROXY protocol header has %d bytes; at most %d are allowed", n, maxProxyHeaderBytes)
	case len(b) < n:
		return client, n, nil
	}
	h, err := proxyproto.Read(bufio.NewReaderSize(bytes.NewReader(b[:n]), n))
	if err != nil {
		return client, n, fmt.Errorf("read the PROXY protocol header: %w", err)
	}
	source, ok := h.SourceAddr.(*net.TCPAddr)
	switch {
	case h.Command.IsLocal():
		return client, n, nil
	case !ok:
		return client, n, fmt.Errorf("the PROXY protocol header does not contain the address of a TCP client")
	}
	return source.AddrPort().Addr().Unmap(), n, nil
}
