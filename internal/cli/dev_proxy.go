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

	"kith/internal/service/signin"
)

// proxyTimeout is how long a request waits for a node that is ready: some elections.
const proxyTimeout = 5 * time.Second

// proxy returns the one address of a development cluster. It passes each request to the next node that is ready.
func (d *devCluster) proxy() *http.ServeMux {
	mux := http.NewServeMux()
	mux.Handle("/", &httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", "nodes" },
		Transport: &http.Transport{DialContext: d.dial, DisableKeepAlives: true, DisableCompression: true}, FlushInterval: -1,
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
			http.Error(w, "No node has answered. Two of the three must run.", http.StatusServiceUnavailable)
		},
	})
	mux.HandleFunc(signin.MailboxPath, func(w http.ResponseWriter, r *http.Request) { // Each node has only its own codes.
		if host, _, _ := net.SplitHostPort(r.Host); host != "localhost" && net.ParseIP(host) == nil {
			http.Error(w, "This page is only for the machine on which the server runs.", http.StatusForbidden)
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
	for ; ctx.Err() == nil; time.Sleep(devPoll / 10) {
		d.mu.Lock()
		d.nextNode++
		n := d.nodes[d.nextNode%len(d.nodes)]
		d.mu.Unlock()
		if n.ready {
			if conn, err := new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(n.HTTP, "http://")); err == nil {
				return conn, nil
			}
		}
	}
	return nil, ctx.Err()
}

// signInLinks is like that of a single server, but the links outlive each node.
func (d *devCluster) signInLinks(front *http.ServeMux, tenant string) (lines string) {
	for _, user := range people {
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

// maxCodes is how many codes the front shows: a screen of them.
const maxCodes = 20

func (d *devCluster) storeCode(line string) {
	d.mu.Lock()
	d.codes = slices.Insert(d.codes[:min(len(d.codes), maxCodes-1)], 0, line)
	d.mu.Unlock()
	if onTerminal(d.out) { // Anything else may be a log.
		d.show(line+"\n", "")
	}
}
