package publicpages

import (
	"crypto/subtle"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/legal/processors"
	"kith.example/internal/service/files"
)

// Public tribes have web pages that require no account. /t/ lists the tribes, /t/<id> shows a tribe, and
// /t/<id>/<seq> shows a post. Images are served at the page's path followed by /<ref>.

// A Site associates a tenant with its public URL.
type Site struct {
	Tenant  entity.Tenant
	URL     string // base URL of the tenant's web client
	Default bool   // set for the only configured tenant
}

func (s Site) origin() string { return strings.TrimRight(s.URL, "/") }

const (
	// publicPagePolicy is the Content-Security-Policy for public pages. It allows only same-origin
	// stylesheets and images.
	publicPagePolicy = "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
	htmlType         = "text/html; charset=utf-8"
	// robots is the content of robots.txt. It restricts crawlers to public content.
	robots = "User-agent: *\nAllow: " + Prefix + "\nAllow: " + SitemapPath + "\nAllow: /docs\nAllow: /art/\nDisallow: /\nCrawl-delay: 2\n"
	// noRobots is the content of robots.txt on a server that has no public content.
	noRobots = "User-agent: *\nDisallow: /\n"
	// MaxSites limits the number of tenants searched for a page. Additional tenants need their own host
	// names.
	MaxSites = 16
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

// A Service serves the public pages and the previews of invite links. All exported fields are required.
type Service struct {
	Sites      func(host string) []Site // returns up to MaxSites tenants that may have pages at host
	Tenant     func(name string) (entity.Tenant, bool)
	Processors func(entity.Tenant) processors.Register
	IsPrivate  func(entity.Tenant) bool // whether the tenant shows nothing to visitors without an account
	Files      *files.Service
	Host       invoke.Submitter
	Registry   *entity.Registry
	Client     bool // whether the web client is also served

	now      func() time.Time
	visitors ratelimit.Buckets[visitorKey]
}

// Mount adds the routes of the public pages to h.
func (s *Service) Mount(h *httpapi.Server) error {
	s.now = h.Now
	s.visitors = ratelimit.NewBuckets[visitorKey]()
	return h.Mount(
		httpapi.Route{Path: Prefix + "{page...}", Name: "public_pages", Serve: s.serve},
		httpapi.Route{Path: SitemapPath, Name: "public_pages", Serve: s.serve},
		httpapi.Route{Path: incidentsPath, Name: "public_pages", Serve: s.serveIncidents},
		httpapi.Route{Path: StylePath, Name: "page", Serve: httpapi.StaticFile(StylePath, Style, true)},
		httpapi.Route{Path: "/robots.txt", Name: "page", Serve: s.serveRobots},
		httpapi.Route{Path: processors.Path, Name: "processors", Serve: s.serveProcessors},
	)
}

func (s *Service) serve(x *httpapi.Exchange) *httpapi.Problem {
	place, ok := parsePublicPath(x.Path())
	if p := s.limit(x, place.Ref != ""); p != nil {
		return p
	}
	if !ok {
		return pageNotFound(x)
	}
	return s.servePublic(x, s.Sites(x.Host()), place)
}

// limit applies the visitor's rate limit for pages or for images.
func (s *Service) limit(x *httpapi.Exchange, image bool) *httpapi.Problem {
	rate := pageRate
	if image {
		rate = imageRate
	}
	if wait := s.visitors.Take(visitorKey{ratelimit.SiteOf(x.ClientIP()), image}, rate, s.now()); wait > 0 {
		return httpapi.TooManyRequests(wait)
	}
	return nil
}

func (s *Service) serveRobots(x *httpapi.Exchange) *httpapi.Problem {
	x.Ctx.SetContentType("text/plain; charset=utf-8")
	there := slices.DeleteFunc(s.Sites(x.Host()), func(site Site) bool { return s.IsPrivate(site.Tenant) })
	if len(there) == 0 {
		x.Ctx.SetBodyString(noRobots)
		return nil
	}
	x.Ctx.SetBodyString(robots + "Sitemap: " + there[0].origin() + SitemapPath + "\n")
	return nil
}

// tenantOf selects a tenant by the tenant query parameter, or else by the host name if that is unambiguous.
func (s *Service) tenantOf(x *httpapi.Exchange) (tenant entity.Tenant, found bool) {
	name := string(x.Ctx.QueryArgs().Peek("tenant"))
	if there := s.Sites(x.Host()); name == "" && (len(there) == 1 || len(there) > 1 && there[0].Default) {
		return there[0].Tenant, true
	}
	return s.Tenant(name)
}

// serveProcessors lists a tenant's data processors.
func (s *Service) serveProcessors(x *httpapi.Exchange) *httpapi.Problem {
	if p := s.limit(x, false); p != nil {
		return p
	}
	args := x.Ctx.QueryArgs()
	tenant, found := s.tenantOf(x)
	if !found {
		return pageNotFound(x)
	}
	language := languageOf(x)
	r := s.Processors(tenant)
	if r.Key != "" && subtle.ConstantTimeCompare(args.Peek("key"), []byte(r.Key)) != 1 {
		return pageNotFound(x)
	}
	if i := slices.IndexFunc(Languages, func(l *Language) bool { return l.Code == string(args.Peek("language")) }); i >= 0 {
		language = Languages[i]
	}
	setHTMLHeaders(x)
	x.Ctx.SetBody(Processors(language, r.RunBy, r.List(language.Code)))
	return nil
}

// parsePublicPath parses the path of a public page or image, accepting only its canonical form. place is
// empty for the tribe list and the sitemap.
func parsePublicPath(path string) (place *pb.FilePlace, ok bool) {
	place = (&pb.FilePlace{})
	if path == Prefix || path == SitemapPath {
		return place, true
	}
	parts := strings.Split(strings.TrimPrefix(path, Prefix), "/")
	if last := len(parts) - 1; last > 0 && conversation.IsFile(parts[last]) {
		place.Ref = parts[last]
		parts = parts[:last]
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

// servePublic serves a page or image from the first of sites where it exists.
func (s *Service) servePublic(x *httpapi.Exchange, sites []Site, place *pb.FilePlace) *httpapi.Problem {
	from := ratelimit.SiteOf(x.ClientIP()).Addr() // Group by network, so that using many addresses gains no extra transfer slots.
	for _, site := range sites {
		var p *httpapi.Problem
		x.Caller = ratelimit.AnonymousCaller(site.Tenant, from)
		if place.Ref != "" {
			p = s.servePublicImage(x, place)
		} else {
			p = s.servePublicPage(x, &Request{Origin: site.origin(), Client: s.Client, Tribe: place.ConversationId, Seq: place.Seq})
		}
		if p == nil || p.Status == fasthttp.StatusTooManyRequests || p.Status >= fasthttp.StatusInternalServerError {
			return p
		}
	}
	return pageNotFound(x)
}

func (s *Service) servePublicPage(x *httpapi.Exchange, pageReq *Request) *httpapi.Problem {
	var failed *httpapi.Problem
	pageReq.After = string(x.Ctx.QueryArgs().Peek("after"))
	pageReq.Language = languageOf(x)
	pageReq.Query = func(req proto.Message) (reply proto.Message, refused *entity.Error) {
		reply, failed = x.Call(req)
		if failed == nil {
			return reply, nil
		}
		if failed.Status == fasthttp.StatusNotFound {
			return nil, errPublicPageNotFound
		}
		return nil, entity.ErrInternal
	}
	write := pageReq.Page
	kind := htmlType
	if x.Path() == SitemapPath {
		write = pageReq.Sitemap
		kind = "application/xml; charset=utf-8"
	}
	body, err := write()
	if err != nil {
		return failed
	}
	setHTMLHeaders(x)
	x.Ctx.SetContentType(kind)
	if !unchanged(x, httpapi.ETagOf(body)) {
		if x.AcceptsEncoding("gzip") {
			x.Ctx.Response.Header.Set(fasthttp.HeaderContentEncoding, "gzip")
			body = fasthttp.AppendGzipBytesLevel(nil, body, fasthttp.CompressBestSpeed)
		}
		x.Ctx.SetBody(body)
	}
	return nil
}

// servePublicImage serves an image's thumbnail. If there is none, it serves the original, up to
// maxPublicImageBytes. Videos and documents require an account.
func (s *Service) servePublicImage(x *httpapi.Exchange, place *pb.FilePlace) *httpapi.Problem {
	size, ok := map[string]files.Size{"": files.Medium, "small": files.Small}[string(x.Ctx.QueryArgs().Peek("size"))]
	if !ok {
		return httpapi.ProblemOf(errPublicPageNotFound)
	}
	f, err := s.Files.Find(x.Caller, place, size)
	switch {
	case err != nil:
		return httpapi.ProblemOf(err)
	case f.Kind != pb.FileMetadata_IMAGE || f.Bytes > maxPublicImageBytes:
		return httpapi.ProblemOf(errPublicPageNotFound)
	case unchanged(x, f.ETag()):
		return nil
	}
	return f.Send(x)
}

// unchanged reports whether the client's cached response is current. Clients must revalidate every time,
// because a post may stop being public.
func unchanged(x *httpapi.Exchange, tag string) bool {
	x.Ctx.Response.Header.Set(fasthttp.HeaderCacheControl, "no-cache")
	return x.MatchETag(tag)
}

// pageNotFound writes the 404 page, which is identical for missing and private content.
func pageNotFound(x *httpapi.Exchange) *httpapi.Problem {
	setHTMLHeaders(x)
	x.Ctx.SetStatusCode(fasthttp.StatusNotFound)
	x.Ctx.SetBody(NotFoundPage(languageOf(x)))
	return nil
}

func setHTMLHeaders(x *httpapi.Exchange) {
	h := &x.Ctx.Response.Header
	h.SetContentType(htmlType)
	h.Set(fasthttp.HeaderContentSecurityPolicy, publicPagePolicy)
	h.Set(fasthttp.HeaderReferrerPolicy, "no-referrer")
	h.Add(fasthttp.HeaderVary, "Accept-Encoding, Accept-Language")
}

// languageOf returns the supported language that best matches Accept-Language.
func languageOf(x *httpapi.Exchange) *Language {
	best := Languages[0]
	most := 0.0
	for item := range strings.SplitSeq(x.Header(fasthttp.HeaderAcceptLanguage), ",") {
		name, parameters, _ := strings.Cut(item, ";")
		code, _, _ := strings.Cut(strings.TrimSpace(name), "-")
		for _, l := range Languages {
			if q := httpapi.Quality(parameters); strings.EqualFold(code, l.Code) && q > most {
				best = l
				most = q
			}
		}
	}
	return best
}
