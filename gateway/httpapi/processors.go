package httpapi

import (
	"slices"

	"github.com/valyala/fasthttp"

	"kith/actors/entity"
	"kith/gateway/ratelimit"
	"kith/internal/legal/processors"
	"kith/internal/service/publicpages"
)

// addProcessors registers the page that lists a tenant's data processors. The tenant is selected by the
// tenant query parameter, or else by the host name if that is unambiguous.
func (s *Server) addProcessors(sites func() []Site, register func(entity.Tenant) processors.Register) {
	passers := ratelimit.NewBuckets[visitorKey]()
	s.addRoute(processors.Path, "processors", func(x *exchange) *problem {
		if wait := passers.Take(visitorKey{address: ratelimit.SiteOf(s.client(x))}, pageRate, s.now()); wait > 0 {
			return tooManyRequests(wait)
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
