package server_test

import (
	"net"
	"strings"
	"testing"
)

func TestSignIn_ReservesLocalhostPort(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.accounts=kith")
	port := strings.TrimPrefix(s.SignInURL(), "http://localhost:")
	for _, host := range []string{"::1", "::"} {
		if other, err := net.Listen("tcp6", net.JoinHostPort(host, port)); err == nil {
			t.Errorf("another program can listen at %s", other.Addr())
			must(t, other.Close())
		}
	}
}
