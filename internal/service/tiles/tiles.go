// Package tiles proxies map tiles for the Kith app. Tile hosts require a Referer from the server's domain, which the
// app's web view cannot send. Browsers load tiles directly, because a proxy shows the server what users view.
//
// A tile reveals a location, so it is named in a header, which reverse proxies do not log. Only the phone caches tiles:
// the speed of a shared cache would tell a user where others have looked.
package tiles

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/policy"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/outbound"
)

const (
	// tileHeader names the tile as "z/x/y", followed by "@2x" for a high-density screen.
	tileHeader = "Map-Tile"
	// maxZoom is the closest zoom level that tile hosts serve.
	maxZoom = 22
	// maxTileBytes fits an aerial photo at double density.
	maxTileBytes = 1 << 20
	// maxRequests limits a node's concurrent requests to the tile host, each of which can hold maxTileBytes.
	maxRequests = 256
	// maxUserRequests limits one user's concurrent requests. A map that fills a tablet has about 35 tiles.
	maxUserRequests = 64
	// tilesPerMinute limits one user's tiles, because all users share the tile host's quota.
	tilesPerMinute = 600
	// requestTimeout limits a request to the tile host.
	requestTimeout = 15 * time.Second
	// defaultMaxAge applies if the tile host names no lifetime. OpenStreetMap's policy requires seven days, in seconds.
	defaultMaxAge = "max-age=604800"
	// warningInterval is the minimum time between two logged failures.
	warningInterval = time.Minute
)

var (
	tilePattern     = regexp.MustCompile(`^(\d{1,2})/(\d{1,7})/(\d{1,7})(@2x)?$`)
	lifetimePattern = regexp.MustCompile(`\bno-store\b|\bmax-age=\d+`)
)

// Deps are the dependencies of a Service.
type Deps struct {
	// TileURL is MapConfig.TileURL. If it is empty, no tile exists.
	TileURL string
	// PublicURL returns the URL at which a tenant's users reach the server.
	PublicURL func(entity.Tenant) string
	Pool      *outbound.Pool
	Limiter   *limiter.Limiter
	Log       *slog.Logger
}

// Service serves /v1/map/tiles. It is safe for concurrent use.
type Service struct {
	Deps
	rates    ratelimit.Buckets[ratelimit.User]
	warnings ratelimit.Buckets[struct{}]
	requests *limiter.Pool
	ctx      context.Context
	stop     context.CancelFunc
}

// New returns a Service.
func New(deps Deps) *Service {
	s := &Service{Deps: deps, rates: ratelimit.NewBuckets[ratelimit.User](), warnings: ratelimit.NewBuckets[struct{}]()}
	s.requests = deps.Limiter.NewPool(limiter.Config{Name: "map_tiles", Capacity: maxRequests, PerAccount: maxUserRequests})
	s.ctx, s.stop = context.WithCancel(context.Background())
	return s
}

// Stop cancels the requests in progress.
func (s *Service) Stop() { s.stop() }

// Mount adds the route to h. The client chooses the path's last segment, as the key of its own cache.
func (s *Service) Mount(h *httpapi.Server) error {
	return h.Mount(httpapi.Route{
		Path: "/v1/map/tiles/{key}", Name: "map_tiles", Methods: []string{http.MethodGet}, CORSHeaders: []string{tileHeader},
		Rules: "Previews.Fetch", Middleware: s.withOwnRateLimit, Serve: s.serve,
	})
}

// withOwnRateLimit keeps a map from using up the requests that its viewer needs for chats.
func (s *Service) withOwnRateLimit(next httpapi.HandlerFunc) httpapi.HandlerFunc {
	return func(x *httpapi.Exchange) *httpapi.Problem {
		x.RateLimit = func(_ *ratelimit.Requests, _ *policy.Policy, now time.Time) time.Duration {
			return s.rates.Take(ratelimit.UserOf(x.Caller), ratelimit.Per(tilesPerMinute, time.Minute), now)
		}
		return next(x)
	}
}

func (s *Service) serve(x *httpapi.Exchange) *httpapi.Problem {
	if s.TileURL == "" {
		return httpapi.ProblemOf(httpapi.ErrPathNotFound)
	}
	address, ok := s.urlOf(x.Header(tileHeader))
	if !ok {
		return httpapi.ProblemOf(entity.ErrFieldInvalid.With(tileHeader, fmt.Sprintf("must name a tile as z/x/y, with z from 0 to %d", maxZoom)))
	}
	lease, err := s.requests.Take(limiter.PartyOf(x.Caller), 1)
	if err != nil {
		return httpapi.ProblemOf(err)
	}
	defer lease.Release()
	t, err := s.fetch(x.Caller, address)
	if err != nil {
		if s.warnings.Take(struct{}{}, ratelimit.Per(1, warningInterval), time.Now()) == 0 {
			s.Log.Warn("cannot load a map tile", "error", err)
		}
		return httpapi.ProblemOf(errTileHostUnavailable)
	}
	x.Ctx.Response.Header.Set("Cache-Control", "private, "+t.lifetime)
	x.Ctx.SetContentType(t.contentType)
	x.Ctx.Response.SetBodyRaw(t.image)
	return nil
}

// urlOf returns the tile host's URL for a value of tileHeader, and whether that tile exists.
func (s *Service) urlOf(name string) (string, bool) {
	parts := tilePattern.FindStringSubmatch(name)
	if parts == nil {
		return "", false
	}
	var zxy [3]int
	for i := range zxy {
		zxy[i], _ = strconv.Atoi(parts[i+1]) // The pattern matches only short numbers.
	}
	if zxy[0] > maxZoom || max(zxy[1], zxy[2]) >= 1<<zxy[0] {
		return "", false
	}
	return strings.NewReplacer("{z}", parts[1], "{x}", parts[2], "{y}", parts[3], "{r}", parts[4]).Replace(s.TileURL), true
}

type tile struct {
	image       []byte
	contentType string
	lifetime    string // a directive of Cache-Control
}

// fetch downloads a tile. Its errors do not name the tile, so they are safe to log.
func (s *Service) fetch(viewer entity.Caller, address string) (tile, error) {
	ctx, cancel := context.WithTimeout(s.ctx, requestTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return tile{}, errors.New("map.tile_url is malformed")
	}
	site := strings.TrimRight(s.PublicURL(viewer.Tenant), "/") + "/"
	req.Header.Set("Referer", site)
	req.Header.Set("User-Agent", "Kith (+"+site+")")
	resp, err := s.Pool.Transport(limiter.PartyOf(viewer), true).RoundTrip(req) // The operator may host tiles privately.
	if err != nil {
		_, err = outbound.Classify(err)
		return tile{}, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return tile{}, fmt.Errorf("the tile host's status is %d", resp.StatusCode)
	}
	image, err := io.ReadAll(io.LimitReader(resp.Body, maxTileBytes+1))
	if err != nil {
		_, err = outbound.Classify(err)
		return tile{}, err
	}
	contentType := http.DetectContentType(image)
	if len(image) > maxTileBytes || !strings.HasPrefix(contentType, "image/") {
		return tile{}, fmt.Errorf("the reply is not a PNG, JPEG or WebP image of at most %d bytes", maxTileBytes)
	}
	return tile{image, contentType, cmp.Or(lifetimePattern.FindString(resp.Header.Get("Cache-Control")), defaultMaxAge)}, nil
}
