// Package calendars serves the iCalendar feeds of meetups. Their URLs are secret, so no token is required.
package calendars

import (
	"net/netip"
	"time"

	"github.com/valyala/fasthttp"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
)

// calendarRate is the rate limit per calendar and IP address. Calendar apps poll every few minutes at
// most, and keep their cached copy if rejected. The burst allows for manual refreshes. Invalid URLs are
// not counted: each costs only one row read, and limiting them would lock out all users of the same
// calendar provider.
var calendarRate = ratelimit.Rate{Each: 30 * time.Second, Burst: 20}

// calendarClient is the rate limit key for calendar feeds.
type calendarClient struct {
	from     netip.Prefix
	calendar conversation.CalendarAddress
}

// A Service serves calendar feeds.
type Service struct {
	// ClientURL returns the URL of a tenant's web client, with a trailing slash, for use in links. It
	// returns "" if the web client is not served.
	ClientURL func(entity.Tenant) string

	now     func() time.Time
	buckets ratelimit.Buckets[calendarClient]
}

// Mount adds the feeds' route to h.
func (s *Service) Mount(h *httpapi.Server) error {
	s.now = h.Now
	s.buckets = ratelimit.NewBuckets[calendarClient]()
	return h.Mount(httpapi.Route{Path: conversation.CalendarPath + "{address}", Name: "calendar", Serve: s.serve})
}

func (s *Service) serve(x *httpapi.Exchange) *httpapi.Problem {
	tribe, p := s.authenticate(x)
	if p != nil {
		return p
	}
	// All of a user's calendars share one rate limit. It is separate from the user's own, so that someone
	// with the URL cannot lock the user out.
	reply, p := x.CallLimited(ratelimit.CalendarsOf(x.Caller), &pb.ReadCalendarRequest{TribeId: tribe, Client: s.ClientURL(x.Caller.Tenant)})
	if p != nil {
		return p
	}
	body := []byte(reply.(*pb.ReadCalendarResponse).Calendar)
	x.Ctx.Response.Header.Set("X-Robots-Tag", "noindex")
	x.Ctx.Response.Header.Set(fasthttp.HeaderCacheControl, "private, no-cache")
	if !x.MatchETag(httpapi.ETagOf(body)) {
		x.Ctx.SetContentType("text/calendar; charset=utf-8")
		x.Ctx.Response.SetBodyRaw(body)
	}
	return nil
}

// authenticate checks the URL's secret, applies calendarRate, and sets x.Caller to the calendar's owner.
func (s *Service) authenticate(x *httpapi.Exchange) (tribe uint64, p *httpapi.Problem) {
	address, ok := conversation.ParseCalendarPath(x.Path())
	x.Caller = ratelimit.AnonymousCaller(address.Owner.Tenant, x.ClientIP())
	if !ok || x.Policy() == nil {
		return 0, httpapi.ProblemOf(conversation.ErrCalendarNotFound)
	}
	reply, p := x.Call(&pb.CalendarOwnerRequest{User: address.Owner.ID, TribeId: address.Tribe, Proof: address.Secret[:]})
	if p != nil {
		return 0, p
	}
	if wait := s.buckets.Take(calendarClient{ratelimit.SiteOf(x.ClientIP()), address}, calendarRate, s.now()); wait > 0 {
		return 0, httpapi.TooManyRequests(wait)
	}
	x.Caller.User = reply.(*pb.CalendarOwnerResponse).UserId
	x.Caller.Number = address.Owner.ID
	return address.Tribe, nil
}
