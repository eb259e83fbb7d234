package devcluster

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"slices"
	"strings"
	"time"

	"kith.example/gateway/httpapi"
	"kith.example/internal/service/signin"
)

// proxyTimeout is how long a request waits for a ready node. It allows for several leader elections.
const proxyTimeout = 5 * time.Second

// Proxy returns a handler that distributes requests round-robin across the ready gateways, or across
// the ready nodes if the cluster has no gateways.
func (d *Cluster) Proxy() *http.ServeMux {
	mux := http.NewServeMux()
	mux.Handle("/", &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme = "http"
			r.Out.URL.Host = "nodes"
			httpapi.LimitProxiedBody(r.Out)
		},
		Transport: &http.Transport{DialContext: d.dial, DisableKeepAlives: true, DisableCompression: true}, FlushInterval: -1,
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
			http.Error(
				w,
				"No server responded. At least 2 of the 3 nodes in each set must be running, and a gateway if you use gateways.",
				http.StatusServiceUnavailable,
			)
		},
	})
	mux.HandleFunc(signin.MailboxPath, func(w http.ResponseWriter, r *http.Request) { // Serve the combined codes of all nodes.
		if host, _, _ := net.SplitHostPort(r.Host); host != "localhost" && net.ParseIP(host) == nil {
			http.Error(w, "This page is only available on the server's machine.", http.StatusForbidden)
			return
		}
		w.Header().Set("Refresh", "3")
		d.mu.Lock()
		codes := strings.Join(d.codes, "\n")
		d.mu.Unlock()
		fmt.Fprintln(w, new(signin.Mailbox).Text()+codes)
	})
	return mux
}

func (d *Cluster) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, proxyTimeout)
	defer cancel()
	targets := d.nodes
	if len(targets) > d.Nodes {
		targets = targets[d.Nodes:]
	}
	for ; ctx.Err() == nil; time.Sleep(PollInterval / 10) {
		d.mu.Lock()
		d.nextNode++
		n := targets[d.nextNode%len(targets)]
		d.mu.Unlock()
		if n.Ready {
			if conn, err := new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(n.HTTP, "http://")); err == nil {
				return conn, nil
			}
		}
	}
	return nil, ctx.Err()
}

// maxCodes limits the sign-in codes that the proxy shows to about one screenful.
const maxCodes = 20

func (d *Cluster) storeCode(line string) {
	d.mu.Lock()
	d.codes = slices.Insert(d.codes[:min(len(d.codes), maxCodes-1)], 0, line)
	d.mu.Unlock()
	d.OnCode(line)
}
