package previews

import (
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"kith/actors/entity"
)

// These limits apply to a page, and again to its image.
const (
	fetchTimeout = 5 * time.Second
	maxBodyBytes = 2 << 20 // both before and after decompression
	maxRedirects = 3
)

// userAgent contains "bot", because many sites render their metadata only for crawlers.
const userAgent = "Mozilla/5.0 (compatible; Kithbot; link preview)"

// client returns an HTTP client that checks the address of every request, including redirects.
func (s *Service) client(tenant entity.Tenant) *http.Client {
	return &http.Client{
		Transport: guardedTransport{s.Pool.Transport(uint32(tenant), false), s.Pool.Transport(uint32(tenant), true), s.PrivateHosts},
		Timeout:   fetchTimeout,
		CheckRedirect: func(req *http.Request, via []*http.Request) error {
			if len(via) > maxRedirects {
				return errors.New("too many redirects")
			}
			req.Header.Del("Referer")
			return nil
		},
	}
}

// guardedTransport reaches only privateHosts, and the web ports of public addresses. Other ports could
// belong to services whose firewall trusts this server.
type guardedTransport struct {
	public, private http.RoundTripper
	privateHosts    []string
}

var (
	defaultPorts      = map[string]string{"http": "80", "https": "443"}
	errPortNotAllowed = errors.New("the port is not 80 or 443")
)

// RoundTrip implements http.RoundTripper.
func (t guardedTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	port := cmp.Or(req.URL.Port(), defaultPorts[req.URL.Scheme])
	address := net.JoinHostPort(req.URL.Hostname(), port)
	switch {
	case slices.ContainsFunc(t.privateHosts, func(h string) bool { return strings.EqualFold(h, address) }):
		return t.private.RoundTrip(req)
	case port != "80" && port != "443":
		return nil, errPortNotAllowed
	}
	return t.public.RoundTrip(req)
}

// page is the content of a preview. Any field can be empty.
type page struct {
	title, description string
	imageURL           string
	image              []byte // not yet validated
}

// fetchPage fetches an HTML page and its image. If address points to an image, it returns only that.
func fetchPage(ctx context.Context, client *http.Client, address string) (p page, err error) {
	readImage := func(_ *http.Response, body io.Reader) {
		if data, err := io.ReadAll(body); err == nil && len(data) < maxBodyBytes {
			p.image = data
		}
	}
	err = get(ctx, client, address, "text/html,*/*;q=0.8", func(resp *http.Response, body io.Reader) {
		switch contentType := strings.ToLower(resp.Header.Get("Content-Type")); {
		case strings.HasPrefix(contentType, "image/"):
			readImage(resp, body)
		case contentType == "" || strings.Contains(contentType, "html"):
			p = parsePage(body, contentType, resp.Request.URL)
		}
	})
	if p.imageURL != "" {
		_ = get(ctx, client, p.imageURL, "image/jpeg,image/png,image/webp,image/gif", readImage) // The preview is useful without its image.
	}
	return p, err
}

// get requests address, and passes a successful response to read. The body ends after maxBodyBytes.
func get(ctx context.Context, client *http.Client, address, accept string, read func(*http.Response, io.Reader)) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	req.Header = http.Header{"User-Agent": {userAgent}, "Accept": {accept}, "Accept-Encoding": {"gzip"}}
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close() //nolint:errcheck // The body is only read.
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d", resp.StatusCode)
	}
	body := io.LimitReader(resp.Body, maxBodyBytes)
	if resp.Header.Get("Content-Encoding") == "gzip" {
		if body, err = gzip.NewReader(body); err != nil {
			return err
		}
	}
	read(resp, io.LimitReader(body, maxBodyBytes))
	return nil
}
