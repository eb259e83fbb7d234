package cli

import (
	"context"
	"crypto/rand"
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

// proxy returns a handler that distributes requests round-robin across the ready gateways, or across
// the ready nodes if the cluster has no gateways.
func (d *devCluster) proxy() *http.ServeMux {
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

func (d *devCluster) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, proxyTimeout)
	defer cancel()
	targets := d.nodes
	if len(targets) > d.nodeCount {
		targets = targets[d.nodeCount:]
	}
	for ; ctx.Err() == nil; time.Sleep(devPoll / 10) {
		d.mu.Lock()
		d.nextNode++
		n := targets[d.nextNode%len(targets)]
		d.mu.Unlock()
		if n.ready {
			if conn, err := new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(n.HTTP, "http://")); err == nil {
				return conn, nil
			}
		}
	}
	return nil, ctx.Err()
}

// signInLinks registers and returns the demo users' sign-in links. The proxy serves them, so they survive
// node restarts.
func (d *devCluster) signInLinks(front *http.ServeMux, tenant string) (lines string) {
	for _, user := range demoUsers {
		path := signInPath + strings.ToLower(rand.Text()[:signInChars])
		front.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
			token, err := (&TokenCmd{Tenant: tenant, User: user, Device: "laptop", TTL: "24h"}).issue(d.cfg, time.Now())
			if err != nil {
				http.Error(w, err.Error(), http.StatusInternalServerError)
				return
			}
			http.Redirect(w, r, tokenMark+token, http.StatusSeeOther)
		})
		lines += fmt.Sprintf("  %s   %s\n", user, d.url+path)
	}
	return lines
}

// maxCodes limits the sign-in codes that the proxy shows to about one screenful.
const maxCodes = 20

func (d *devCluster) storeCode(line string) {
	d.mu.Lock()
	d.codes = slices.Insert(d.codes[:min(len(d.codes), maxCodes-1)], 0, line)
	d.mu.Unlock()
	if onTerminal(d.out) { // Never write codes to a log.
		d.show(line+"\n", "")
	}
}
