package httpapi

import (
	"crypto/sha256"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/ratelimit"
	"kith/internal/service/files"
	"kith/internal/service/publicpages"
)

// Public tribes have pages for people without an account: /t/<id>, /t/<id>/<seq>, and below both the refs of their images.
// /t/ lists them.

// A Site is a tenant as the open web knows it.
type Site struct {
	Tenant entity.Tenant
	URL    string // where its people open the web client
}

func (s Site) origin() string { return strings.TrimRight(s.URL, "/") }

const (
	// publicPagePolicy lets such a page have its stylesheet and its images, and nothing else.
	publicPagePolicy = "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
	// robots keeps crawlers away from all but these pages.
	robots = "User-agent: *\nAllow: " + publicpages.Prefix + "\nAllow: " + publicpages.SitemapPath + "\nAllow: /docs\nAllow: /art/\nDisallow: /\nCrawl-delay: 2\n"
	// maxSites bounds the tenants that are asked for one page. Further ones need host names of their own.
	maxSites = 16
	// maxPublicImageBytes bounds an image on the web. A thumbnail has at most 6.6 MB, if it is transparent noise.
	maxPublicImageBytes = 7 << 20
)

// The rates of one address. An album has 60 images on a page.
var (
	pageRate  = ratelimit.Rate{Each: time.Second, Burst: 30}
	imageRate = ratelimit.Rate{Each: 50 * time.Millisecond, Burst: 300}
)

// visitorKey is the rate limit key of public pages. Images are counted separately.
type visitorKey struct {
	address netip.Prefix
	image   bool
}

// addPublicPages adds the routes of these pages. client says whether the web client is served, too.
func (s *Server) addPublicPages(sites func() []Site, client bool) {
	passers := ratelimit.NewBuckets[visitorKey]()
	serve := func(x *exchange) *problem {
		place, ok := parsePublicPath(string(x.ctx.URI().PathOriginal()))
		who, rate := visitorKey{ratelimit.SiteOf(s.client(x)), place.Ref != ""}, pageRate
		if who.image {
			rate = imageRate
		}
		if wait := passers.Take(who, rate, s.now()); wait > 0 {
			return tooManyRequests(wait, "there are too many requests from this address")
		}
		if !ok {
			return x.pageNotFound()
		}
		return s.servePublic(x, sitesAt(sites(), x.host()), place, client)
	}
	s.publicPages = s.addRoute(publicpages.Prefix, "public_pages", serve, fasthttp.MethodGet, fasthttp.MethodHead)
	s.addRoute(publicpages.SitemapPath, "public_pages", serve, fasthttp.MethodGet, fasthttp.MethodHead)
	style := newStaticFile(publicpages.StylePath, publicpages.Style)
	style.cache = cacheForever
	s.addRoute(publicpages.StylePath, "page", style.serve, fasthttp.MethodGet, fasthttp.MethodHead)
	s.addRoute("/robots.txt", "page", func(x *exchange) *problem {
		x.ctx.SetContentType("text/plain; charset=utf-8")
		x.ctx.SetBodyString(robots)
		if there := sitesAt(sites(), x.host()); len(there) > 0 {
			x.ctx.Response.AppendBodyString("Sitemap: " + there[0].origin() + publicpages.SitemapPath + "\n")
		}
		return nil
	}, fasthttp.MethodGet, fasthttp.MethodHead)
}

// parsePublicPath reads a path. Each page has only one. The list of tribes and the sitemap have an empty place.
func parsePublicPath(path string) (place *pb.FilePlace, ok bool) {
	if place = (&pb.FilePlace{}); path == publicpages.Prefix || path == publicpages.SitemapPath {
		return place, true
	}
	parts := strings.Split(strings.TrimPrefix(path, publicpages.Prefix), "/")
	if last := len(parts) - 1; last > 0 && conversation.IsFile(parts[last]) {
		place.Ref, parts = parts[last], parts[:last]
	}
	numbers := []*uint64{&place.ConversationId, &place.Seq}
	for i, part := range parts {
		n, err := strconv.ParseUint(part, 10, entity.NumberBits)
		if err != nil || part[0] == '0' || i >= len(numbers) {
			return place, false
		}
		*numbers[i] = n
	}
	return place, true
}

// sitesAt returns the tenants that have a host name, or all if none has. The id of a tribe then says whose it is.
func sitesAt(all []Site, host string) []Site {
	there := slices.DeleteFunc(slices.Clone(all), func(s Site) bool {
		u, err := url.Parse(s.URL)
		return err != nil || !strings.EqualFold(u.Hostname(), host)
	})
	if len(there) == 0 {
		there = all
	}
	return there[:min(len(there), maxSites)]
}

// servePublic responds with a page or an image of the first tenant that has it.
func (s *Server) servePublic(x *exchange, sites []Site, place *pb.FilePlace, client bool) *problem {
	from := ratelimit.SiteOf(s.client(x)).Addr() // One customer has many addresses, and must not get a share of the transfers for each.
	for _, site := range sites {
		var p *problem
		if x.caller, x.place = ratelimit.AnonymousCaller(site.Tenant, from), place; place.Ref != "" {
			p = s.servePublicImage(x)
		} else {
			p = s.servePublicPage(x, &publicpages.Request{Origin: site.origin(), Client: client})
		}
		if p == nil || p.Status == fasthttp.StatusTooManyRequests || p.Status >= fasthttp.StatusInternalServerError {
			return p
		}
	}
	return x.pageNotFound()
}

func (s *Server) servePublicPage(x *exchange, pageReq *publicpages.Request) *problem {
	var failed *problem
	pageReq.Tribe, pageReq.Seq, pageReq.After, pageReq.Language = x.place.ConversationId, x.place.Seq, string(x.ctx.QueryArgs().Peek("after")), x.language()
	pageReq.Query = func(req proto.Message) (reply proto.Message, refused *entity.Error) {
		c, refused := s.registry.NewInternalCall(x.caller, req)
		if refused != nil {
			failed = refusal(refused)
			return nil, refused
		}
		if reply, failed = s.await(c, 0); failed == nil {
			return reply, nil
		}
		if failed.Status == fasthttp.StatusNotFound {
			return nil, entity.Errorf(entity.NotFound, "%s", failed.Detail)
		}
		return nil, entity.Errorf(entity.Internal, "%s", failed.Detail)
	}
	write, kind := pageReq.Page, pageTypes[".html"]
	if string(x.ctx.URI().PathOriginal()) == publicpages.SitemapPath {
		write, kind = pageReq.Sitemap, "application/xml; charset=utf-8"
	}
	body, err := write()
	if err != nil {
		return failed
	}
	x.html()
	if x.ctx.SetContentType(kind); !x.unchanged(fmt.Sprintf(`W/"%.8x"`, sha256.Sum256(body))) {
		if accepts(x.header(fasthttp.HeaderAcceptEncoding), "gzip") {
			x.ctx.Response.Header.Set(fasthttp.HeaderContentEncoding, "gzip")
			body = fasthttp.AppendGzipBytesLevel(nil, body, fasthttp.CompressBestSpeed)
		}
		x.ctx.SetBody(body)
	}
	return nil
}

// servePublicImage responds with a thumbnail. An image that has none stands in for it, unless it is larger than any thumbnail.
// Videos and documents are for people with an account.
func (s *Server) servePublicImage(x *exchange) *problem {
	size, ok := map[string]files.Size{"": files.Medium, "small": files.Small}[string(x.ctx.QueryArgs().Peek("size"))]
	if !ok || s.files == nil {
		return refuse(entity.NotFound, "there is no such picture")
	}
	f, err := s.files.Find(x.caller, x.place, size)
	switch {
	case err != nil:
		return fileRefusal(err)
	case f.Kind != pb.FileMetadata_IMAGE || f.Bytes > maxPublicImageBytes:
		return refuse(entity.NotFound, "there is no such picture")
	case x.unchanged(x.fileETag(size)):
		return nil
	}
	return s.sendFile(x, f, size)
}

// unchanged reports whether the browser has the response already. It has to ask each time, because a post may get fewer readers.
func (x *exchange) unchanged(tag string) bool {
	x.ctx.Response.Header.Set(fasthttp.HeaderCacheControl, "no-cache")
	return x.matchETag(tag)
}

// pageNotFound is the response for all that is not on the web. It does not depend on the reason.
func (x *exchange) pageNotFound() *problem {
	x.html()
	x.ctx.SetStatusCode(fasthttp.StatusNotFound)
	x.ctx.SetBody(publicpages.NotFoundPage(x.language()))
	return nil
}

func (x *exchange) html() {
	h := &x.ctx.Response.Header
	h.SetContentType(pageTypes[".html"])
	h.Set(fasthttp.HeaderContentSecurityPolicy, publicPagePolicy)
	h.Set(fasthttp.HeaderReferrerPolicy, "no-referrer")
	h.Add(fasthttp.HeaderVary, "Accept-Encoding, Accept-Language")
}

// language returns the one that Accept-Language prefers.
func (x *exchange) language() *publicpages.Language {
	best, most := publicpages.Languages[0], 0.0
	for item := range strings.SplitSeq(x.header(fasthttp.HeaderAcceptLanguage), ",") {
		name, parameters, _ := strings.Cut(item, ";")
		code, _, _ := strings.Cut(strings.TrimSpace(name), "-")
		for _, l := range publicpages.Languages {
			if q := quality(parameters); strings.EqualFold(code, l.Code) && q > most {
				best, most = l, q
			}
		}
	}
	return best
}
