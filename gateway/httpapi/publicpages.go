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

// Public tribes have web pages that require no account. /t/ lists the tribes, /t/<id> shows a tribe, and
// /t/<id>/<seq> shows a post. Images are served at the page's path followed by /<ref>.

// A Site associates a tenant with its public URL.
type Site struct {
	Tenant entity.Tenant
	URL    string // base URL of the tenant's web client
}

func (s Site) origin() string { return strings.TrimRight(s.URL, "/") }

const (
	// publicPagePolicy is the Content-Security-Policy for public pages. It allows only same-origin
	// stylesheets and images.
	publicPagePolicy = "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
	// robots is the content of robots.txt. It restricts crawlers to public content.
	robots = "User-agent: *\nAllow: " + publicpages.Prefix + "\nAllow: " + publicpages.SitemapPath + "\nAllow: /docs\nAllow: /art/\nDisallow: /\nCrawl-delay: 2\n"
	// maxSites limits the number of tenants searched for a page. Additional tenants need their own host
	// names.
	maxSites = 16
	// maxPublicImageBytes limits the size of an image on a public page. It fits the worst-case thumbnail,
	// 6.6 MB of noise with an alpha channel.
	maxPublicImageBytes = 7 << 20
)

// Rate limits per IP address. The image limit is higher because an album page shows 60 images.
var (
	pageRate  = ratelimit.Rate{Each: time.Second, Burst: 30}
	imageRate = ratelimit.Rate{Each: 50 * time.Millisecond, Burst: 300}
)

// visitorKey is the rate limit key of public pages. Images are counted separately.
type visitorKey struct {
	address netip.Prefix
	image   bool
}

// addPublicPages registers the routes for public pages. client is true if the web client is also served.
func (s *Server) addPublicPages(sites func() []Site, client bool) {
	passers := ratelimit.NewBuckets[visitorKey]()
	serve := func(x *exchange) *problem {
		place, ok := parsePublicPath(string(x.ctx.URI().PathOriginal()))
		who, rate := visitorKey{ratelimit.SiteOf(s.client(x)), place.Ref != ""}, pageRate
		if who.image {
			rate = imageRate
		}
		if wait := passers.Take(who, rate, s.now()); wait > 0 {
			return tooManyRequests(wait)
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

// parsePublicPath parses the path of a public page or image, accepting only its canonical form. place is
// empty for the tribe list and the sitemap.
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

// sitesAt returns up to maxSites sites that match host. If none match, all sites are candidates, and the
// tribe id determines the tenant.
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

// servePublic serves a page or image from the first of sites where it exists.
func (s *Server) servePublic(x *exchange, sites []Site, place *pb.FilePlace, client bool) *problem {
	from := ratelimit.SiteOf(s.client(x)).Addr() // Group by network, so that using many addresses gains no extra transfer slots.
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
			failed = problemFromError(refused)
			return nil, refused
		}
		if reply, failed = s.await(c, 0); failed == nil {
			return reply, nil
		}
		if failed.Status == fasthttp.StatusNotFound {
			return nil, errPublicPageNotFound
		}
		return nil, entity.ErrInternal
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

// servePublicImage serves an image's thumbnail. If there is none, it serves the original, up to
// maxPublicImageBytes. Videos and documents require an account.
func (s *Server) servePublicImage(x *exchange) *problem {
	size, ok := map[string]files.Size{"": files.Medium, "small": files.Small}[string(x.ctx.QueryArgs().Peek("size"))]
	if !ok || s.files == nil {
		return problemFromError(errPublicPageNotFound)
	}
	f, err := s.files.Find(x.caller, x.place, size)
	switch {
	case err != nil:
		return fileProblem(err)
	case f.Kind != pb.FileMetadata_IMAGE || f.Bytes > maxPublicImageBytes:
		return problemFromError(errPublicPageNotFound)
	case x.unchanged(x.fileETag(size)):
		return nil
	}
	return s.sendFile(x, f, size)
}

// unchanged reports whether the client's cached response is current. Clients must revalidate every time,
// because a post may stop being public.
func (x *exchange) unchanged(tag string) bool {
	x.ctx.Response.Header.Set(fasthttp.HeaderCacheControl, "no-cache")
	return x.matchETag(tag)
}

// pageNotFound writes the 404 page, which is identical for missing and private content.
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

// language returns the supported language that best matches Accept-Language.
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
