package httpapi

import (
	"slices"

	"github.com/valyala/fasthttp"

	"kith/actors/entity"
	"kith/gateway/ratelimit"
	"kith/internal/legal/processors"
	"kith/internal/service/publicpages"
)

// addRegister adds the page with the processors of a tenant: of the one that the query names, or else of the only one with this host name.
func (d *Door) addRegister(sites func() []Site, register func(entity.Tenant) processors.Register) {
	passers := ratelimit.NewBuckets[passer]()
	d.addRoute(processors.Path, "processors", func(x *exchange) *problem {
		if wait := passers.Take(passer{address: ratelimit.SiteOf(d.client(x))}, pageRate, d.now()); wait > 0 {
			return later(wait, "there are too many requests from this address")
		}
		query := x.ctx.QueryArgs()
		tenant, found := d.tenant(string(query.Peek("tenant")))
		if there := sitesAt(sites(), x.host()); len(query.Peek("tenant")) == 0 && len(there) == 1 {
			tenant, found = there[0].Tenant, true
		}
		if !found {
			return x.missing()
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
