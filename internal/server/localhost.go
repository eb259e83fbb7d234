package server

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"

	"kith.example/actors/tenancy"
	"kith.example/gateway/socket"
)

// reserveLocalhost binds the HTTP port on [::1] so that other local users cannot take it. Browsers try
// [::1] first for "localhost" and would send the sign-in cookie there. The socket never listens, so
// browsers fall back to 127.0.0.1. It is bound even if no tenant has accounts yet, because one can be added.
func (n *Node) reserveLocalhost() error {
	at, err := netip.ParseAddrPort(n.Socket.Addr(socket.HTTP).String())
	if err != nil || at.Addr().String() != "127.0.0.1" {
		return nil
	}
	fd, err := syscall.Socket(syscall.AF_INET6, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil // The machine has no IPv6.
	}
	syscall.CloseOnExec(fd)
	err = syscall.Bind(fd, &syscall.SockaddrInet6{Port: int(at.Port()), Addr: netip.IPv6Loopback().As16()})
	hasAccounts := func(t *tenancy.Tenant) bool { return n.TenantLoader.ConfigOf(t).HasAccounts(t.Name) }
	if errors.Is(err, syscall.EADDRINUSE) && slices.ContainsFunc(n.Tenants.All(), hasAccounts) {
		return errors.Join(fmt.Errorf("another program uses [::1]:%d and would receive browser requests to localhost; stop "+
			"it or choose another port", at.Port()), syscall.Close(fd))
	}
	n.background.Go(func() { // Hold the port until the node stops.
		<-n.Draining
		_ = syscall.Close(fd) // Nothing was written.
	})
	return nil
}
