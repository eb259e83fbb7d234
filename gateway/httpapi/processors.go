package httpapi

import (
	"slices"

	"github.com/valyala/fasthttp"

	"kith/actors/entity"
	"kith/gateway/ratelimit"
	"kith/internal/legal/processors"
	"kith/internal/service/publicpages"
)

// addProcessors adds the page with the processors of a tenant: of the one that the query names, or else of the only one with this host name.
func (s *Server) addProcessors(sites func() []Site, register func(entity.Tenant) processors.Register) {
	passers := ratelimit.NewBuckets[visitorKey]()
	s.addRoute(processors.Path, "processors", func(x *exchange) *problem {
		if wait := passers.Take(visitorKey{address: ratelimit.SiteOf(s.client(x))}, pageRate, s.now()); wait > 0 {
			return tooManyRequests(wait, "there are too many requests from this address")
		}
		query := x.ctx.QueryArgs()
		tenant, found := s.tenant(string(query.Peek("tenant")))
		if there := sitesAt(sites(), x.host()); len(query.Peek("tenant")) == 0 && len(there) == 1 {
			tenant, found = there[0].Tenant, true
		}
		if !found {
			return x.pageNotFound()
		}
		language, r := x.language(), register(tenant)
		if i := slices.IndexFunc(publicpages.Languages, func(l *publicpages.Language) bool { return l.Code == string(query.Peek("language")) }); i >= 0 {
			language = publicpages.Languages[i]
		}
		x.html()
		x.ctx.SetBody(publicpages.Processors(language, r.RunBy, r.List(language.Code)))
		return nil
	}, fasthttp.MethodGet, fasthttp.MethodHead)
}
