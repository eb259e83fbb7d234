package client

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
)

// TLS returns the client TLS configuration for host, which may include a port. It skips certificate
// verification for loopback addresses, which the server's certificate does not cover and which cannot be
// intercepted.
func TLS(host string) *tls.Config {
	name, _, err := net.SplitHostPort(host)
	if err != nil {
		name = host
	}
	address, err := netip.ParseAddr(name)
	return &tls.Config{ServerName: name, InsecureSkipVerify: name == "localhost" || err == nil && address.IsLoopback()}
}

func dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	return (&tls.Dialer{Config: TLS(address)}).DialContext(ctx, network, address)
}

var httpClient = func() *http.Client {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DialTLSContext = dialTLS
	transport.MaxIdleConnsPerHost = transport.MaxIdleConns // There is only one server.
	return &http.Client{Transport: transport}
}()
