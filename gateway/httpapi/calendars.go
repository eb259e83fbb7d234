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

// calendarRate is for one calendar at one address. Programs ask every few minutes at most, and somebody who has just
// answered may press "refresh" a few times. A program that is refused keeps what it has. Wrong paths are not counted: each costs
// one row, and they would shut out everybody whose calendar the same provider keeps.
var calendarRate = ratelimit.Rate{Each: 30 * time.Second, Burst: 20}

// calendarClient is the rate limit key of a calendar feed: one calendar at one address.
type calendarClient struct {
	from     netip.Prefix
	calendar conversation.CalendarAddress
}

// addCalendars adds the route of all calendars. Their paths are secrets, so they need no token. clients returns where
// tenants have the web client, for links to it; nil: it is not served.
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

// calendarOf returns the calendar that a request names and its owner, unless it is asked for too often.
func (s *Server) calendarOf(x *exchange, buckets ratelimit.Buckets[calendarClient]) (address conversation.CalendarAddress, owner entity.Caller, p *problem) {
	address, ok := conversation.ParseCalendarPath(conversation.CalendarPath + x.lastSegment())
	owner = ratelimit.AnonymousCaller(address.Owner.Tenant, s.client(x))
	reply, p := proto.Message(nil), refusal(conversation.ErrCalendarNotFound)
	if ok && s.policy(owner.Tenant) != nil {
		reply, p = s.query(owner, &pb.CalendarOwnerRequest{User: address.Owner.ID, TribeId: address.Tribe, Proof: address.Secret[:]})
	}
	if p != nil {
		return address, owner, p
	}
	if wait := buckets.Take(calendarClient{ratelimit.AddressOf(s.client(x)), address}, calendarRate, s.now()); wait > 0 {
		return address, owner, tooManyRequests(wait, "this calendar is asked for too often; once an hour is enough")
	}
	owner.User, owner.Number = reply.(*pb.CalendarOwnerResponse).UserId, address.Owner.ID
	return address, owner, nil
}

// readCalendar applies the request limit to all calendars of a person together, whichever address asks. It is not the person's
// own, or whoever has the address could lock them out.
func (s *Server) readCalendar(owner entity.Caller, req *pb.ReadCalendarRequest) (proto.Message, *problem) {
	programs := ratelimit.CalendarsOf(owner)
	if wait := s.requests.Take(programs, s.policy(owner.Tenant), s.now()); wait > 0 {
		return nil, tooManyRequests(wait, "the calendars of this person are asked for too often; once an hour is enough")
	}
	c, refused := s.registry.NewInternalCall(owner, req)
	if refused != nil {
		return nil, refusal(refused)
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

// tooManyRequests refuses a request that can be repeated after a time.
func tooManyRequests(wait time.Duration, sentence string) *problem {
	p := refuse(entity.Exhausted, "%s", sentence)
	p.retryAfter = wait
	return p
}

// query runs a query of the gateway's own.
func (s *Server) query(caller entity.Caller, req proto.Message) (proto.Message, *problem) {
	c, refused := s.registry.NewInternalCall(caller, req)
	if refused != nil {
		return nil, refusal(refused)
	}
	return s.await(c, 0)
}
