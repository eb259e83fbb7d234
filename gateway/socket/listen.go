package socket

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime"
	"syscall"

	gnetsocket "github.com/panjf2000/gnet/v2/pkg/socket"
)

// listenersPerAddress is the number of listening sockets that all event loops together have for one address, unless
// there are more loops than that.
const listenersPerAddress = 64

// listenersPerLoop returns how many listening sockets each event loop has for one address. gnet accepts one connection
// per socket in each round of reads, and a round of an overloaded loop takes maxRound. With one socket, clients could
// hardly reconnect until the overload ended. Only Linux balances connections among the sockets.
func listenersPerLoop(loops int) int {
	if runtime.GOOS != "linux" {
		return 1
	}
	return max(1, listenersPerAddress/loops)
}

// portReservation holds an address until the event loops listen on it, each with its own
// SO_REUSEPORT socket. Without it, gnet would pick a different free port for each loop, and would
// not notice another server on the same port.
type portReservation struct {
	fd   int // bound, but never listens
	addr *net.TCPAddr
}

// reserve binds a socket to an address without listening. Unless shared is true, it fails if another
// process is using the address.
func reserve(listen string, shared bool) (p portReservation, err error) {
	at, err := net.ResolveTCPAddr("tcp", listen)
	if err != nil {
		return p, err
	}
	sa, family := sockaddr(at)
	syscall.ForkLock.RLock() // macOS has no SOCK_CLOEXEC.
	if p.fd, err = syscall.Socket(family, syscall.SOCK_STREAM, 0); err == nil {
		syscall.CloseOnExec(p.fd)
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return p, os.NewSyscallError("socket", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, syscall.Close(p.fd))
		}
	}()
	if family == syscall.AF_INET6 && at.IP != nil { // Like gnet: without a host, the socket accepts both IPv6 and IPv4.
		if err := gnetsocket.SetIPv6Only(p.fd, 1); err != nil {
			return p, err
		}
	}
	if err := gnetsocket.SetReuseAddr(p.fd, 1); err != nil {
		return p, err
	}
	if shared && at.Port != 0 { // Never share a system-assigned port.
		if err := gnetsocket.SetReuseport(p.fd, 1); err != nil {
			return p, err
		}
	}
	if err := syscall.Bind(p.fd, sa); err != nil {
		return p, os.NewSyscallError("bind", err)
	}
	// For unshared ports, set SO_REUSEPORT only after bind, so that bind fails if another server is using
	// the port.
	if err := gnetsocket.SetReuseport(p.fd, 1); err != nil {
		return p, err
	}
	p.addr, err = boundAddr(p.fd)
	return p, err
}

// sockaddr converts an address for system calls. An address without a host becomes an
// IPv6 address, which also accepts IPv4.
func sockaddr(a *net.TCPAddr) (sa syscall.Sockaddr, family int) {
	if v4 := a.IP.To4(); v4 != nil {
		return &syscall.SockaddrInet4{Port: a.Port, Addr: [4]byte(v4)}, syscall.AF_INET
	}
	v6 := &syscall.SockaddrInet6{Port: a.Port}
	copy(v6.Addr[:], a.IP)
	if i, err := net.InterfaceByName(a.Zone); err == nil {
		v6.ZoneId = uint32(i.Index)
	}
	return v6, syscall.AF_INET6
}

// boundAddr returns the address of a bound socket, with the port that the system chose.
func boundAddr(fd int) (*net.TCPAddr, error) {
	name, err := syscall.Getsockname(fd)
	if err != nil {
		return nil, os.NewSyscallError("getsockname", err)
	}
	switch name := name.(type) {
	case *syscall.SockaddrInet4:
		return net.TCPAddrFromAddrPort(netip.AddrPortFrom(netip.AddrFrom4(name.Addr), uint16(name.Port))), nil
	case *syscall.SockaddrInet6:
		return net.TCPAddrFromAddrPort(netip.AddrPortFrom(netip.AddrFrom16(name.Addr), uint16(name.Port))), nil
	}
	return nil, fmt.Errorf("unsupported listener address %v", name)
}

// Protocols is the set of protocols that a listener accepts.
type Protocols uint8

// Protocols that a listener can accept. WebSocket and HTTP can share an address.
const (
	WebSocket Protocols = 1 << iota
	HTTP                // all other HTTP requests; see Server.HTTP
	Stream              // raw TCP: wire.Stream, without a handshake
)

// A Listener is an address (host and port) with its protocols.
type Listener struct {
	Addr      string
	Protocols Protocols
}

// reserve binds every address in cfg.Listen, and returns them in the form that gnet
// needs.
func (s *Server) reserve() (addrs []string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.cfg.Listen {
		p, err := reserve(l.Addr, s.cfg.Shared)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", l.Addr, err)
		}
		s.reservations = append(s.reservations, p)
		s.addrs = append(s.addrs, p.addr)
		// Keep the host as configured: it decides between IPv4, IPv6 and both.
		host, _, err := net.SplitHostPort(l.Addr)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", l.Addr, err)
		}
		addrs = append(addrs, "tcp://"+net.JoinHostPort(host, fmt.Sprint(p.addr.Port)))
		s.protocols[listenerKey(p.addr)] = l.Protocols
	}
	return addrs, nil
}

// listenerKey normalizes a listener's address for use as a map key. For a wildcard listener, gnet reports
// an empty IP address while the kernel reports [::].
func listenerKey(addr net.Addr) netip.AddrPort {
	tcp, ok := addr.(*net.TCPAddr)
	if !ok {
		return netip.AddrPort{}
	}
	spot := tcp.AddrPort()
	ip := spot.Addr().Unmap().WithZone("")
	if !ip.IsValid() {
		ip = netip.IPv6Unspecified()
	}
	return netip.AddrPortFrom(ip, spot.Port())
}

// releasePorts closes the port reservations once the loops are listening or have failed to start.
func (s *Server) releasePorts() {
	for _, p := range s.reservations {
		_ = syscall.Close(p.fd) // Nothing was written.
	}
	s.reservations = nil
}
