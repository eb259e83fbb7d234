package publicpages

import (
	_ "embed"
	"html/template"
	"time"

	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
)

// incidentsPath is the page that lists a tenant's security incident notices.
const incidentsPath = "/incidents"

var (
	//go:embed incidents.html
	incidentsMarkup string
	incidentsPage   = template.Must(template.New("").Funcs(template.FuncMap{
		"date": func(at int64) string { return time.UnixMilli(at).UTC().Format("2006-01-02 15:04 UTC") },
	}).Parse(incidentsMarkup))
)

func (s *Service) serveIncidents(x *httpapi.Exchange) *httpapi.Problem {
	if p := s.limit(x, false); p != nil {
		return p
	}
	tenant, found := s.tenantOf(x)
	if !found || s.IsPrivate(tenant) {
		return pageNotFound(x)
	}
	args := x.Ctx.QueryArgs()
	x.Caller = ratelimit.AnonymousCaller(tenant, x.ClientIP())
	reply, p := x.Call(&pb.ListIncidentsRequest{Cursor: string(args.Peek("after"))})
	if p != nil {
		return p
	}
	setHTMLHeaders(x)
	err := incidentsPage.Execute(x.Ctx, struct {
		*Language
		Style, Tenant string
		List          *pb.ListIncidentsResponse
	}{languageOf(x), StylePath, string(args.Peek("tenant")), reply.(*pb.ListIncidentsResponse)})
	if err != nil {
		panic(err) // Only a bug in the template can cause this.
	}
	return nil
}
