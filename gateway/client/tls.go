package client

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
)

// TLS returns the configuration for connecting to a host, which may include a port. On
// loopback any certificate is accepted: the server's certificate is for its domain
// name, not for this address, and nobody can intercept the connection.
func TLS(host string) *tls.Config {
	name, _, err := net.SplitHostPort(host)
	if err != nil {
		name = host
	}
	address, err := netip.ParseAddr(name)
	return &tls.Config{ServerName: name, InsecureSkipVerify: name == "localhost" || err == nil && address.IsLoopback()}
}

// dialTLS connects with the configuration of TLS.
func dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	return (&tls.Dialer{Config: TLS(address)}).DialContext(ctx, network, address)
}

// httpClient is the HTTP client for the HTTP API.
var httpClient = func() *http.Client {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DialTLSContext = dialTLS
	transport.MaxIdleConnsPerHost = transport.MaxIdleConns // There is only one server.
	return &http.Client{Transport: transport}
}()
