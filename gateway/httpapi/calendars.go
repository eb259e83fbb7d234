package httpapi

import (
	"net/netip"
	"strings"
	"time"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/ratelimit"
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

// addCalendars registers the route for calendar feeds. Their URLs are secret, so no token is required.
// clients returns each tenant's web client URL for use in links, and is nil if the web client is not
// served.
func (s *Server) addCalendars(clients func() []Site) {
	buckets := ratelimit.NewBuckets[calendarClient]()
	s.addRoute(conversation.CalendarPath, "calendar", func(x *exchange) *problem {
		address, owner, p := s.calendarOf(x, buckets)
		if p != nil {
			return p
		}
		reply, p := s.readCalendar(owner, &pb.ReadCalendarRequest{TribeId: address.Tribe, Client: clientOf(clients, owner.Tenant)})
		if p != nil {
			return p
		}
		body := []byte(reply.(*pb.ReadCalendarResponse).Calendar)
		x.ctx.Response.Header.Set("X-Robots-Tag", "noindex")
		x.ctx.Response.Header.Set(fasthttp.HeaderCacheControl, "private, no-cache")
		if !x.matchETag(etagOf(body)) {
			x.ctx.SetContentType("text/calendar; charset=utf-8")
			x.ctx.Response.SetBodyRaw(body)
		}
		return nil
	}, fasthttp.MethodGet, fasthttp.MethodHead).below = true
}

// calendarOf resolves the requested calendar and its owner, and applies calendarRate.
func (s *Server) calendarOf(x *exchange, buckets ratelimit.Buckets[calendarClient]) (address conversation.CalendarAddress, owner entity.Caller, p *problem) {
	address, ok := conversation.ParseCalendarPath(conversation.CalendarPath + x.lastSegment())
	owner = ratelimit.AnonymousCaller(address.Owner.Tenant, s.client(x))
	reply, p := proto.Message(nil), problemFromError(conversation.ErrCalendarNotFound)
	if ok && s.policy(owner.Tenant) != nil {
		reply, p = s.query(owner, &pb.CalendarOwnerRequest{User: address.Owner.ID, TribeId: address.Tribe, Proof: address.Secret[:]})
	}
	if p != nil {
		return address, owner, p
	}
	if wait := buckets.Take(calendarClient{ratelimit.AddressOf(s.client(x)), address}, calendarRate, s.now()); wait > 0 {
		return address, owner, tooManyRequests(wait)
	}
	owner.User, owner.Number = reply.(*pb.CalendarOwnerResponse).UserId, address.Owner.ID
	return address, owner, nil
}

// readCalendar reads a calendar, subject to one rate limit for all of the owner's calendars. This limit is
// separate from the owner's own, so that someone with the URL cannot lock the owner out.
func (s *Server) readCalendar(owner entity.Caller, req *pb.ReadCalendarRequest) (proto.Message, *problem) {
	programs := ratelimit.CalendarsOf(owner)
	if wait := s.requests.Take(programs, s.policy(owner.Tenant), s.now()); wait > 0 {
		return nil, tooManyRequests(wait)
	}
	c, refused := s.registry.NewInternalCall(owner, req)
	if refused != nil {
		return nil, problemFromError(refused)
	}
	return s.awaitFor(programs, c, 0)
}

func clientOf(clients func() []Site, t entity.Tenant) string {
	if clients != nil {
		for _, site := range clients() {
			if site.Tenant == t {
				return strings.TrimRight(site.URL, "/") + "/"
			}
		}
	}
	return ""
}

// tooManyRequests returns a rate limit error with Retry-After set to wait.
func tooManyRequests(wait time.Duration) *problem {
	p := problemFromError(entity.ErrRateLimited)
	p.retryAfter = wait
	return p
}

// query runs an internal call on behalf of caller.
func (s *Server) query(caller entity.Caller, req proto.Message) (proto.Message, *problem) {
	c, refused := s.registry.NewInternalCall(caller, req)
	if refused != nil {
		return nil, problemFromError(refused)
	}
	return s.await(c, 0)
}
