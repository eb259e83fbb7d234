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
	"net/http/cookiejar"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/publicsuffix"

	"kith.example/actors/limiter"
)

// The time and redirect limits apply to a page, and again to its image. Sizes apply both before and after
// decompression.
const (
	fetchTimeout  = 5 * time.Second
	maxRedirects  = 10 // as in Go's client; a refresh counts as one
	maxPageBytes  = 2 << 20
	maxImageBytes = 8 << 20 // fits most phone photos
)

// userAgent contains "bot", because many sites render their metadata only for crawlers.
const userAgent = "Mozilla/5.0 (compatible; Kithbot; link preview)"

// transport checks the address of every request, including redirects.
func (s *Service) transport(party limiter.Party) http.RoundTripper {
	return guardedTransport{s.Pool.Transport(party, false), s.Pool.Transport(party, true), s.PrivateHosts}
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
	req = req.Clone(req.Context())
	req.URL.RawQuery = escapeQuery(req.URL.RawQuery)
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

// escapeQuery percent-encodes the bytes that browsers encode in a query (URL Standard, "special-query
// percent-encode set"). net/url would send them as they are.
func escapeQuery(query string) string {
	var escaped []byte
	for _, c := range []byte(query) {
		if c <= ' ' || c > '~' || strings.IndexByte(`"'<>`, c) >= 0 {
			escaped = fmt.Appendf(escaped, "%%%02X", c)
		} else {
			escaped = append(escaped, c)
		}
	}
	return string(escaped)
}

// page is the content of a preview. Any field can be empty.
type page struct {
	title, description string
	imageURL           string
	image              []byte // not yet validated
	refreshURL         string // set if the page only redirects to this URL
}

// fetchPage fetches an HTML page and its image. If address points to an image, it returns only that. Cookies
// are kept only during the call.
func fetchPage(ctx context.Context, transport http.RoundTripper, timeout time.Duration, address string) (page, error) {
	jar, _ := cookiejar.New(&cookiejar.Options{PublicSuffixList: publicsuffix.List}) // It never fails.
	fetch := func(address, accept string) (page, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return follow(ctx, &http.Client{Transport: transport, Jar: jar}, address, accept)
	}
	p, err := fetch(address, "text/html,*/*;q=0.8")
	if p.imageURL != "" {
		image, _ := fetch(p.imageURL, acceptImage) // The preview is useful without its image.
		p.image = image.image
	}
	return p, err
}

const acceptImage = "image/jpeg,image/png,image/webp,image/gif"

var errTooManyRedirects = errors.New("too many redirects")

// follow requests address, and follows redirects and refreshes.
func follow(ctx context.Context, client *http.Client, address, accept string) (page, error) {
	redirects := 0
	client.CheckRedirect = func(req *http.Request, _ []*http.Request) error {
		redirects++
		if redirects > maxRedirects {
			return errTooManyRedirects
		}
		req.Header.Del("Referer")
		return nil
	}
	for ; redirects <= maxRedirects; redirects++ {
		p, err := get(ctx, client, address, accept)
		if p.refreshURL == "" {
			return p, err
		}
		address = p.refreshURL
	}
	return page{}, errTooManyRedirects
}

// get requests and reads one page or image.
func get(ctx context.Context, client *http.Client, address, accept string) (page, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return page{}, err
	}
	req.Header = http.Header{"User-Agent": {userAgent}, "Accept": {accept}, "Accept-Encoding": {"gzip"}}
	resp, err := client.Do(req)
	if err != nil {
		return page{}, err
	}
	defer resp.Body.Close() //nolint:errcheck // The body is only read.
	switch contentType := strings.ToLower(resp.Header.Get("Content-Type")); {
	case resp.StatusCode != http.StatusOK:
		return page{}, fmt.Errorf("status %d", resp.StatusCode)
	case accept == acceptImage || strings.HasPrefix(contentType, "image/"):
		return readImage(resp)
	case contentType == "" || strings.Contains(contentType, "html"):
		body, err := limitedBody(resp, maxPageBytes)
		if err != nil {
			return page{}, err
		}
		return parsePage(body, resp.Header, resp.Request.URL), nil
	}
	return page{}, nil
}

func readImage(resp *http.Response) (page, error) {
	body, err := limitedBody(resp, maxImageBytes+1)
	if err != nil {
		return page{}, err
	}
	data, err := io.ReadAll(body)
	if err != nil || len(data) > maxImageBytes {
		return page{}, err
	}
	return page{image: data}, nil
}

// limitedBody returns the decompressed body of a response, which ends after maxBytes.
func limitedBody(resp *http.Response, maxBytes int64) (io.Reader, error) {
	body := io.LimitReader(resp.Body, maxBytes)
	if resp.Header.Get("Content-Encoding") != "gzip" {
		return body, nil
	}
	plain, err := gzip.NewReader(body)
	return io.LimitReader(plain, maxBytes), err
}
