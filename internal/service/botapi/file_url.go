package botapi

import (
	"cmp"
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"kith.example/internal/outbound"
)

// These limits apply to fetching a file from a URL.
const (
	fetchTimeout      = 20 * time.Second
	maxFetchRedirects = 5
)

var (
	// errFetchFailed gives no details, so that bots cannot use the server to explore a network.
	errFetchFailed = badRequest("failed to get HTTP URL content")
	errInsecureURL = badRequest("wrong HTTP URL specified: a file URL must use HTTPS and port 443")
)

// isFileURL tells a URL from a file_id.
func isFileURL(ref string) bool { return strings.Contains(ref, "://") }

// fetchFile downloads a file into a spool, whose budget also limits the concurrent downloads.
func (r *request) fetchFile(to *spool, address string) (*upload, error) {
	req, err := http.NewRequestWithContext(r.ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, errWrongFile
	}
	if !r.mayFetch(req.URL) {
		return nil, errInsecureURL
	}
	req.Header.Set("User-Agent", "Kithbot (file download)")
	resp, err := r.fileClient().Do(req)
	switch {
	case errors.Is(err, outbound.ErrPoolBusy):
		return nil, tooManyRequests(time.Second)
	case err != nil:
		return nil, errFetchFailed
	}
	defer resp.Body.Close() //nolint:errcheck // The body is only read.
	if resp.StatusCode != http.StatusOK {
		return nil, errFetchFailed
	}
	if resp.ContentLength > maxDownloadBytes {
		return nil, errFileTooBig
	}
	content, err := to.add(io.LimitReader(resp.Body, maxDownloadBytes+1))
	if err != nil {
		spoolErr, _ := errors.AsType[*apiError](err)
		return nil, cmp.Or(spoolErr, errFetchFailed)
	}
	if content.Size() > maxDownloadBytes {
		return nil, errFileTooBig
	}
	_, disposition, _ := mime.ParseMediaType(resp.Header.Get("Content-Disposition")) // The header is optional.
	return &upload{SectionReader: content, name: cmp.Or(disposition["filename"], path.Base(req.URL.Path))}, nil
}

// mayFetch checks the scheme and port. The transport checks the address when it dials.
func (r *request) mayFetch(u *url.URL) bool {
	return r.bot.InsecureUrls || u.Scheme == "https" && cmp.Or(u.Port(), "443") == "443"
}

func (r *request) fileClient() *http.Client {
	return &http.Client{
		Transport: r.Pool.Transport(r.bot.party(), r.bot.InsecureUrls),
		Timeout:   fetchTimeout,
		CheckRedirect: func(req *http.Request, via []*http.Request) error {
			if len(via) > maxFetchRedirects || !r.mayFetch(req.URL) {
				return errFetchFailed
			}
			req.Header.Del("Referer")
			return nil
		},
	}
}
