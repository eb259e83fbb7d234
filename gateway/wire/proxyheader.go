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

// A TCP proxy can report the client's address by prefixing the connection with a PROXY protocol version 2
// header. The caller decides whether to trust the proxy.

const (
	proxyHeaderPrefix = 16 // size of the fixed part, which ends with a 2-byte length
	// maxProxyHeaderBytes limits the size of a PROXY protocol header. It leaves room for a 2 KiB client
	// certificate, which some proxies include.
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
		return client, n, fmt.Errorf("the PROXY protocol header is %d bytes; the limit is %d", n, maxProxyHeaderBytes)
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
