package doctor

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/gorilla/websocket"

	"kith.example/gateway/certs"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
)

const (
	// forgedAddress is what the probe claims in X-Forwarded-For. It is reserved for documentation (RFC 5737).
	forgedAddress = "192.0.2.1"
	// uploadProbeBytes is twice nginx's default limit on a request body.
	uploadProbeBytes = 2 << 20
	// verdictHeader carries the response of ProbeRoute.
	verdictHeader = "Kith-Client-Address"
)

// Values of verdictHeader.
const addressKnown, addressNotForwarded, proxyNotTrusted = "known", "not-forwarded", "proxy-not-trusted"

// A Site is a server's public URL.
type Site struct {
	URL       *url.URL
	ProbePath string         // the path of ProbeRoute
	Roots     *x509.CertPool // nil for the system's root certificates
}

// CheckTLS verifies the certificate that clients get.
func (s Site) CheckTLS(ctx context.Context) Finding {
	if s.URL.Scheme != "https" {
		return Failed.Findingf("%s does not use TLS.", s.URL).WithFix("Set tls.domains, or set public_url to the https:// address of your proxy.")
	}
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: s.Roots}}
	conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(s.URL.Hostname(), cmp.Or(s.URL.Port(), "443")))
	if network, ok := errors.AsType[*net.OpError](err); ok && network.Op == "dial" {
		return s.unreachable(err)
	}
	if err != nil {
		return Failed.Findingf("%s has no valid certificate: %v.", s.URL.Host, err).WithFix("With tls.domains, make sure that port 443 " +
			"is open to the internet, and check the log. Otherwise, install a current certificate for this name, with its full chain.")
	}
	defer conn.Close()
	cert := conn.(*tls.Conn).ConnectionState().PeerCertificates[0]
	expiry := cert.NotAfter.Format(time.DateOnly)
	if time.Now().After(certs.WarnAt(cert)) {
		return Warning.Findingf("The certificate expires on %s.", expiry).WithFix("Renew it, and check why it was not renewed automatically.")
	}
	return OK.Findingf("The certificate of %s is valid until %s.", s.URL.Hostname(), expiry)
}

func (s Site) unreachable(err error) Finding {
	return Failed.Findingf("Cannot reach %s: %v.", s.URL, err).
		WithFix("Point the name's DNS record to this server, open the port in your firewall, and start the proxy if you use one.")
}

// CheckProxy verifies that the URL leads to this server, with WebSockets, large uploads and client addresses.
func (s Site) CheckProxy(ctx context.Context) (problems []Finding) {
	resp, err := s.probe(ctx, 0)
	switch {
	case err != nil:
		return []Finding{s.unreachable(err)}
	case resp.Header.Get(verdictHeader) == "":
		return []Finding{Failed.Findingf("%s does not lead to this server (status %d).", s.URL, resp.StatusCode).
			WithFix("Check public_url and DNS. A proxy must forward all paths to listen.ws, and be in trusted_proxies.")}
	case resp.Header.Get(verdictHeader) == addressNotForwarded:
		problems = append(problems, Failed.Findingf("The proxy does not forward client addresses, so rate limits do not work.").
			WithFix("Make it set X-Forwarded-For, as in deploy/nginx.conf."))
	case resp.Header.Get(verdictHeader) == proxyNotTrusted:
		problems = append(problems, Failed.Findingf("All clients share the rate limits of the proxy's address.").
			WithFix("Add the proxy's address to trusted_proxies."))
	}
	if resp, err := s.probe(ctx, uploadProbeBytes); err != nil || resp.StatusCode == http.StatusRequestEntityTooLarge {
		problems = append(problems, Failed.Findingf("An upload of 2 MiB does not arrive.").
			WithFix("Remove the proxy's limit on request bodies. In nginx, set client_max_body_size 0."))
	}
	if err := s.dialWebSocket(ctx); err != nil {
		problems = append(problems, Failed.Findingf("Browsers cannot open a WebSocket: %v.", err).
			WithFix("Make the proxy use HTTP/1.1, and forward the Upgrade, Connection and Host headers, as in deploy/nginx.conf."))
	}
	if problems == nil {
		return []Finding{OK.Findingf("WebSockets, uploads and client addresses arrive through %s.", s.URL)}
	}
	return problems
}

// probe sends a request to ProbeRoute, and returns the response with its body closed.
func (s Site) probe(ctx context.Context, bodyBytes int) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.URL.String()+s.ProbePath, bytes.NewReader(make([]byte, bodyBytes)))
	if err != nil {
		return nil, err
	}
	req.Header.Set("X-Forwarded-For", forgedAddress)
	req.Header.Set("Expect", "100-continue") // Send the body only after the server has finished the TLS handshake.
	transport := &http.Transport{DisableKeepAlives: true, ExpectContinueTimeout: time.Second, TLSClientConfig: &tls.Config{RootCAs: s.Roots}}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	return resp, resp.Body.Close()
}

func (s Site) dialWebSocket(ctx context.Context) error {
	dialer := websocket.Dialer{TLSClientConfig: &tls.Config{RootCAs: s.Roots}}
	origin := s.URL.String()
	conn, _, err := dialer.DialContext(ctx, "ws"+strings.TrimPrefix(origin, "http")+"/connection/websocket", http.Header{"Origin": {origin}})
	if err != nil {
		return err
	}
	return conn.Close()
}

// ProbeRoute answers the requests of CheckProxy. path must be unguessable, because the route has no other
// authentication.
func ProbeRoute(path string, trusted ratelimit.Proxies) httpapi.Route {
	return httpapi.Route{Path: path, Name: "doctor", Methods: []string{http.MethodPost}, MaxBodyBytes: uploadProbeBytes,
		Serve: func(x *httpapi.Exchange) *httpapi.Problem {
			forwarded := string(bytes.Join(x.Ctx.Request.Header.PeekAll("X-Forwarded-For"), []byte{','}))
			x.Ctx.Response.Header.Set(verdictHeader, addressVerdict(x.ClientIP(), forwarded, trusted))
			return nil
		}}
}

// addressVerdict compares the client address that the server determined with the probe's X-Forwarded-For.
func addressVerdict(client netip.Addr, forwarded string, trusted ratelimit.Proxies) string {
	switch lastHop := (ratelimit.Proxies{}).Client(forwarded); {
	case forwarded == forgedAddress && client == lastHop, forwarded == "" && !client.IsValid():
		return addressNotForwarded
	case forwarded != forgedAddress && (len(trusted) == 0 || client != trusted.Client(forwarded)):
		return proxyNotTrusted
	}
	return addressKnown
}
