// Package previews implements Previews.Fetch, which reads a web page's title, description and image.
//
// Results are not cached, because a fast reply would reveal that another user has sent the same link.
package previews

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/outbound"
	"kith.example/internal/service/files"
)

const (
	// maxFetches limits a node's concurrent fetches, each of which can hold a few times maxImageBytes.
	maxFetches = 32
	// maxUserFetches limits one user's concurrent fetches.
	maxUserFetches = 3
	// fetchesPerMinute limits one user's fetches, so that the server cannot be used to flood a site.
	fetchesPerMinute = 30
	// callTimeout limits a call to an entity.
	callTimeout = 10 * time.Second
)

// Config configures which sites the server fetches link previews from.
type Config struct {
	// PrivateHosts lists the sites that get previews although they have a private address or a port other
	// than 80 and 443, such as "wiki.internal:443". Every user of every tenant can then read their titles,
	// descriptions and images. Default: none.
	PrivateHosts []string `toml:"private_hosts"`
}

// Validate returns an error that starts with the key of the invalid setting.
func (c Config) Validate() error {
	for _, address := range c.PrivateHosts {
		if _, port, err := net.SplitHostPort(address); err != nil || !isPort(port) {
			return fmt.Errorf("private_hosts contains %q; use a host and a port, such as \"wiki.internal:443\"", address)
		}
	}
	return nil
}

func isPort(s string) bool {
	_, err := strconv.ParseUint(s, 10, 16)
	return err == nil
}

// Deps are the dependencies of a Service.
type Deps struct {
	Config
	Registry *entity.Registry
	Node     invoke.Submitter
	Files    *files.Service
	Pool     *outbound.Pool
	Limiter  *limiter.Limiter
}

// Service fetches link previews. It is safe for concurrent use.
type Service struct {
	Deps
	rates   ratelimit.Buckets[ratelimit.User]
	fetches *limiter.Pool
	ctx     context.Context
	stop    context.CancelFunc
}

// New returns a Service.
func New(deps Deps) *Service {
	s := &Service{Deps: deps, rates: ratelimit.NewBuckets[ratelimit.User]()}
	s.fetches = deps.Limiter.NewPool(limiter.Config{
		Name: "link_previews", Capacity: maxFetches, PerAccount: maxUserFetches, ErrFull: errTooManyLinkPreviews, ErrShare: errTooManyLinkPreviews,
	})
	s.ctx, s.stop = context.WithCancel(context.Background())
	return s
}

// Stop cancels the fetches in progress.
func (s *Service) Stop() { s.stop() }

// Mount adds Previews.Fetch to h.
func (s *Service) Mount(h *httpapi.Server) error { return h.Handle(s, "Previews") }

// Answer implements httpapi.Handler.
func (s *Service) Answer(from *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	who := from.Caller
	address := req.(*pb.FetchPreviewRequest).Url
	if err := conversation.ValidatePreviewURL("url", address); err != nil {
		return nil, err
	}
	if err := s.requireEnabled(who); err != nil {
		return nil, err
	}
	lease, err := s.acquire(who, time.Now())
	if err != nil {
		return nil, err
	}
	defer lease.Release()

	// The cause of a failure would reveal private host names to the caller, and the URL in a log.
	p, _ := fetchPage(s.ctx, s.transport(limiter.PartyOf(who)), fetchTimeout, address)
	link := &pb.Link{Url: address, Title: p.title, Description: p.description}
	if p.image != nil {
		if ref, file, err := s.Files.StoreReduced(who, "link-preview", p.image); err == nil {
			link.Media = &pb.Media{Ref: ref, Mime: file.GetMime(), Bytes: file.GetBytes()}
			link.Width = file.GetWidth()
			link.Height = file.GetHeight()
			link.Blur = file.GetBlur()
		}
	}
	if link.Title == "" && link.Media == nil {
		return &pb.FetchPreviewResponse{}, nil
	}
	return &pb.FetchPreviewResponse{Preview: link}, nil
}

func (s *Service) requireEnabled(who entity.Caller) error {
	ctx, cancel := context.WithTimeout(s.ctx, callTimeout)
	defer cancel()
	settings, err := invoke.Call[*pb.PreviewSettingsResponse](ctx, s.Node, s.Registry, who, &pb.PreviewSettingsRequest{})
	if err == nil && !settings.Enabled {
		return errLinkPreviewsDisabled
	}
	return err
}

// acquire applies the rate and concurrency limits, without waiting. Release the lease when the fetch has ended.
func (s *Service) acquire(who entity.Caller, now time.Time) (limiter.Lease, error) {
	lease, err := s.fetches.Take(limiter.PartyOf(who), 1)
	if err != nil {
		return lease, err
	}
	wait := s.rates.Take(ratelimit.UserOf(who), ratelimit.Per(fetchesPerMinute, time.Minute), now)
	if wait > 0 {
		lease.Release()
		return lease, errTooManyLinkPreviews
	}
	return lease, nil
}
