package easemob

import (
	"net/url"
	"slices"
	"strings"

	"kith.example/gateway/auth"
	"kith.example/gateway/httpapi"
)

// A route is one endpoint.
type route struct {
	// pattern is an HTTP method and a path below /{org}/{app}, such as "GET users/{user}". The first route
	// that matches wins.
	pattern string
	// serve returns a *response, any other value to send without an envelope, or nil if it has written the
	// response itself.
	serve func(*request) (any, error)

	public  bool // needs no app token
	streams bool // serve reads the body from the connection
}

func allRoutes() []route {
	return slices.Concat(
		tokenRoutes(), userRoutes(), contactRoutes(), attributeRoutes(), messageRoutes(), groupRoutes(), threadRoutes(), roomRoutes(), callbackRoutes(),
	)
}

// Endpoints returns the supported endpoints, such as "GET users/{user}".
func Endpoints() (patterns []string) {
	for _, r := range allRoutes() {
		patterns = append(patterns, r.pattern)
	}
	return patterns
}

// requestKey is the key of the *request among a fasthttp request's user values.
type requestKey struct{}

// withRequest finds a request's app and route, and authenticates it before its body is read.
func (s *Service) withRequest(next httpapi.HandlerFunc) httpapi.HandlerFunc {
	return func(x *httpapi.Exchange) *httpapi.Problem {
		org, app, rest := splitPath(x.Path())
		r := &request{Service: s, x: x, tenant: s.Tenants.WithAppKey(org, app), segments: strings.FieldsFunc(rest, func(c rune) bool { return c == '/' })}
		if r.tenant == nil {
			return problemOf(newError(404, "organization_application_not_found", "Could not find application for %s/%s from URI: %s", org, app, x.Path()[1:]))
		}
		if r.tenant.Suspended {
			return problemOf(auth.ErrTenantSuspended)
		}
		r.route = s.findRoute(string(x.Ctx.Method()), r.segments)
		r.authError = r.authenticate()
		if r.authError != nil && !r.route.public {
			return problemOf(r.authError)
		}
		x.StreamsBody = r.route.streams
		x.Essential = r.route.isEssential()
		x.Ctx.SetUserValue(requestKey{}, r)
		return next(x)
	}
}

func splitPath(path string) (org, app, rest string) {
	org, rest, _ = strings.Cut(strings.TrimPrefix(path, "/"), "/")
	app, rest, _ = strings.Cut(rest, "/")
	return org, app, rest
}

func (s *Service) findRoute(method string, segments []string) route {
	for _, r := range s.routes {
		if r.matches(method, segments) {
			return r
		}
	}
	return route{serve: notImplemented}
}

func notImplemented(*request) (any, error) { return nil, errNotImplemented }

// isEssential reports whether the route deletes or exports data, or issues the token that those need.
func (r route) isEssential() bool {
	return r.pattern == "POST token" ||
		strings.HasPrefix(r.pattern, "DELETE ") ||
		strings.HasPrefix(r.pattern, "GET chatmessages/") ||
		strings.HasSuffix(r.pattern, "recall")
}

func (r route) matches(method string, segments []string) bool {
	wantMethod, path, _ := strings.Cut(r.pattern, " ")
	if method != wantMethod {
		return false
	}
	for want := range strings.SplitSeq(path, "/") {
		if len(segments) == 0 || want[0] != '{' && want != segments[0] {
			return false
		}
		segments = segments[1:]
	}
	return len(segments) == 0
}

// path returns the decoded path segment that matches {name} in the route's pattern, or "".
func (r *request) path(name string) string {
	_, path, _ := strings.Cut(r.route.pattern, " ")
	i := slices.Index(strings.Split(path, "/"), "{"+name+"}")
	if i < 0 {
		return ""
	}
	if decoded, err := url.PathUnescape(r.segments[i]); err == nil {
		return strings.ToValidUTF8(decoded, "\uFFFD")
	}
	return strings.ToValidUTF8(r.segments[i], "\uFFFD")
}
