// Package gifs proxies GIF searches and downloads, so that the provider learns neither a user's address nor
// their identity. It stores nothing. Queries are sent in request bodies, which reverse proxies do not log.
package gifs

import (
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/outbound"
)

const (
	// maxRequests limits a node's concurrent requests to the provider, each of which can hold maxGIFBytes.
	maxRequests = 32
	// maxUserRequests limits one user's concurrent requests.
	maxUserRequests = 8
	// searchesPerMinute limits one user's searches, because all users share the provider's quota.
	searchesPerMinute = 30
	// maxBodyBytes limits a client's request.
	maxBodyBytes = 4 << 10
	// maxQueryBytes limits the text of a search.
	maxQueryBytes = 256
	// rules is the method whose access rules apply. It also makes the server fetch for a user.
	rules = "Previews.Fetch"
)

// Deps are the dependencies of a Service.
type Deps struct {
	Config
	Key     string // the contents of KeyFile
	Secret  entity.Secret
	Pool    *outbound.Pool
	Limiter *limiter.Limiter
	Log     *slog.Logger
}

// Service serves the routes under /v1/gifs. It is safe for concurrent use.
type Service struct {
	Deps
	base     *url.URL
	searches ratelimit.Buckets[ratelimit.User]
	requests *limiter.Pool
	ctx      context.Context
	stop     context.CancelFunc
}

// New returns a Service.
func New(deps Deps) (*Service, error) {
	base, err := url.Parse(deps.URL)
	if err != nil {
		return nil, fmt.Errorf("parse gifs.url: %w", err)
	}
	s := &Service{Deps: deps, base: base, searches: ratelimit.NewBuckets[ratelimit.User]()}
	s.requests = deps.Limiter.NewPool(limiter.Config{
		Name: "gifs", Capacity: maxRequests, PerAccount: maxUserRequests, ErrFull: errTooManyGIFRequests, ErrShare: errTooManyGIFRequests,
	})
	s.ctx, s.stop = context.WithCancel(context.Background())
	return s, nil
}

// Stop cancels the requests in progress.
func (s *Service) Stop() { s.stop() }

// Mount adds the routes to h.
func (s *Service) Mount(h *httpapi.Server) error {
	post := []string{http.MethodPost}
	return h.Mount(
		httpapi.Route{Path: "/v1/gifs", Name: "gifs", Rules: rules, Serve: s.serveProvider},
		httpapi.Route{Path: "/v1/gifs/search", Name: "gifs", Methods: post, Rules: rules, MaxBodyBytes: maxBodyBytes, Serve: s.proxy(s.search)},
		httpapi.Route{Path: "/v1/gifs/download", Name: "gifs", Methods: post, Rules: rules, MaxBodyBytes: maxBodyBytes, Serve: s.proxy(s.download)},
	)
}

// A request is the body of a search or a download.
type request struct {
	Query  string `json:"query"`
	Cursor string `json:"cursor"`
	ID     string `json:"id"`
}

type searchResponse struct {
	GIFs   []gif  `json:"gifs"`
	Cursor string `json:"cursor,omitempty"`
}

type gif struct {
	ID        string `json:"id"`
	PreviewID string `json:"preview_id"`
	Title     string `json:"title"`
	Width     int    `json:"width"`
	Height    int    `json:"height"`
}

func (s *Service) serveProvider(x *httpapi.Exchange) *httpapi.Problem {
	name := ""
	if s.URL != "" {
		name = cmp.Or(s.Name, s.base.Hostname())
	}
	return problemOf(x.WriteJSON(map[string]string{"provider": name}))
}

// proxy returns a handler that parses the request, and calls serve within the limits on concurrent requests.
func (s *Service) proxy(serve func(*httpapi.Exchange, request) error) httpapi.HandlerFunc {
	return func(x *httpapi.Exchange) *httpapi.Problem {
		if s.URL == "" {
			return problemOf(errGIFSearchDisabled)
		}
		var req request
		if json.Unmarshal(x.Body, &req) != nil || len(req.Query) > maxQueryBytes {
			return problemOf(errInvalidGIFRequest)
		}
		lease, err := s.requests.Take(limiter.PartyOf(x.Caller), 1)
		if err != nil {
			return problemOf(err)
		}
		defer lease.Release()
		return problemOf(serve(x, req))
	}
}

func (s *Service) search(x *httpapi.Exchange, req request) error {
	if s.searches.Take(ratelimit.UserOf(x.Caller), ratelimit.Per(searchesPerMinute, time.Minute), time.Now()) > 0 {
		return errTooManyGIFRequests
	}
	p, err := s.fetchPage(limiter.PartyOf(x.Caller), strings.TrimSpace(req.Query), req.Cursor)
	if err != nil {
		s.Log.Warn("GIF search failed", "error", err)
		return errGIFProviderUnavailable
	}
	resp := searchResponse{GIFs: []gif{}, Cursor: p.Next}
	for _, r := range p.Results[:min(len(p.Results), pageSize)] {
		full, ok := r.pick("gif", "mediumgif", "tinygif")
		if !ok {
			continue
		}
		preview, _ := r.pick("tinygif", "mediumgif", "gif")
		resp.GIFs = append(resp.GIFs, gif{
			ID:        s.sign(x.Caller.Tenant, full.URL),
			PreviewID: s.sign(x.Caller.Tenant, preview.URL),
			Title:     cmp.Or(r.Description, r.Title),
			Width:     full.Dims[0],
			Height:    full.Dims[1],
		})
	}
	return x.WriteJSON(resp)
}

func (s *Service) download(x *httpapi.Exchange, req request) error {
	_, address, _ := strings.Cut(req.ID, " ")
	if subtle.ConstantTimeCompare([]byte(req.ID), []byte(s.sign(x.Caller.Tenant, address))) != 1 {
		return errInvalidGIFRequest
	}
	body, err := s.fetchGIF(limiter.PartyOf(x.Caller), address)
	if err != nil {
		s.Log.Debug("GIF download failed", "error", err)
		return errGIFProviderUnavailable
	}
	x.Ctx.SetContentType("image/gif")
	x.Ctx.Response.SetBodyRaw(body)
	return nil
}

// sign returns the ID of a file. Its signature ensures that the server downloads only the provider's results.
func (s *Service) sign(tenant entity.Tenant, address string) string {
	return s.Secret.HashedName(tenant, "gif", address) + " " + address
}

func problemOf(err error) *httpapi.Problem {
	if err == nil {
		return nil
	}
	return httpapi.ProblemOf(err)
}
