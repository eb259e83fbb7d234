package httpapi

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
)

// A Route is an HTTP endpoint of a service. Path, Name and Serve are required. A request passes through
// these steps, each of which can reject it:
//
//  1. Middleware, if set.
//  2. Authentication, if Rules is set.
//  3. Reading the body, if MaxBodyBytes is set.
//  4. The tenant's rate limit per user, if step 1 or 2 has set Exchange.Caller. The request then counts toward
//     the share of connections of its caller, or else of its network.
//  5. The checks for signed-out devices and unmet requirements, if Rules is set.
//  6. Serve. If Exchange.Caller is then a user, the request counts as use of their account.
//
// A route without a caller is public, and must limit its own request rate if it does costly work.
type Route struct {
	// Path is a literal path or a pattern. A segment may end in {name}, which matches the rest of that
	// segment. The last segment may end in {name...}, which matches the rest of the path. Both can match
	// the empty string. Examples: "/v1/files/{ref}", "/bot{token}/{method}", "/{org}/{app}/{rest...}".
	//
	// If several routes match, the first segment in which they differ decides. A literal wins, then the
	// longer text before the wildcard, then {name}.
	Path string
	// Matches, if set, restricts a pattern to the paths for which it returns true.
	Matches func(path string) bool
	// Name labels the route in metrics and logs, which never contain the path. Routes may share a name.
	Name string
	// Methods lists the allowed HTTP methods. The default is GET and HEAD. The server answers OPTIONS.
	Methods []string
	// Serve writes the response.
	Serve HandlerFunc

	// Rules names an API method, such as "Files.Link". The route then requires a token or a server key,
	// with the same scopes and requirements as that method.
	Rules string
	// Middleware runs before the body is read. A route with its own authentication leaves Rules empty,
	// and sets Exchange.Caller here.
	Middleware func(next HandlerFunc) HandlerFunc
	// MaxBodyBytes limits Exchange.Body. If it is 0, the body is not read, and Serve may stream it.
	MaxBodyBytes int
	// WriteError replaces the application/problem+json body of an error from any step, including a panic
	// or a wrong HTTP method. The status and headers are already set.
	WriteError func(*Exchange, *Problem)

	// OptionsHeaders are added to the response to OPTIONS.
	OptionsHeaders map[string]string
	// CORSHeaders lists additional headers that scripts from Config.Origins may send and read.
	CORSHeaders []string
}

// Mount adds routes to the server, which may already be running. It adds none and returns an error if a
// route is incomplete, has a malformed Path or unknown Rules, or matches the same paths as another.
func (s *Server) Mount(routes ...Route) error {
	var added []*route
	for _, r := range routes {
		if r.Name == "" || r.Serve == nil {
			return fmt.Errorf("mount %s: Name and Serve are required", r.Path)
		}
		var rules *entity.Method
		if r.Rules != "" {
			m := s.registry.ByName(r.Rules)
			if m == nil || m.Open {
				return fmt.Errorf("mount %s: Rules is %q; it must name a method that requires a token", r.Path, r.Rules)
			}
			renamed := *m // Errors and the user's security log show the path.
			renamed.Name, _, _ = strings.Cut(r.Path, "{")
			rules = &renamed
		}
		added = append(added, s.newRoute(r, rules))
	}
	return s.addRoutes(added)
}

// Routes returns all routes, including those of API methods, sorted by path.
func (s *Server) Routes() (all []Route) {
	t := s.routes.Load()
	for _, r := range t.literal {
		all = append(all, r.Route)
	}
	for _, r := range t.patterns {
		all = append(all, r.Route)
	}
	slices.SortFunc(all, func(a, b Route) int { return strings.Compare(a.Path, b.Path) })
	return all
}

// A route is a mounted Route.
type route struct {
	Route
	chain     HandlerFunc // the steps that Route lists
	pattern   pattern
	method    *entity.Method               // supplies the access rules; may be nil
	requestID protoreflect.FieldDescriptor // nil unless the route is an API method with a request_id
}

func (s *Server) newRoute(r Route, rules *entity.Method) *route {
	if len(r.Methods) == 0 {
		r.Methods = []string{fasthttp.MethodGet, fasthttp.MethodHead}
	}
	chain := s.withActivity(r.Serve)
	authenticated := rules != nil && !rules.Open
	if authenticated {
		chain = s.withRegistration(chain)
	}
	chain = s.withRateLimit(withConnectionShare(chain))
	if r.MaxBodyBytes > 0 {
		chain = s.withBody(chain)
	}
	if authenticated {
		chain = s.withAuth(chain)
	}
	if r.Middleware != nil {
		chain = r.Middleware(chain)
	}
	return &route{Route: r, chain: chain, method: rules}
}

// A routeTable is immutable, so requests read it without a lock.
type routeTable struct {
	literal  map[string]*route // by path
	patterns []*route          // most specific first
}

// addRoutes replaces the route table with a copy that includes routes.
func (s *Server) addRoutes(routes []*route) (err error) {
	s.mounting.Lock()
	defer s.mounting.Unlock()
	old := s.routes.Load()
	t := &routeTable{maps.Clone(old.literal), slices.Clone(old.patterns)}
	for _, r := range routes {
		if r.pattern, err = parsePattern(r.Path); err != nil {
			return fmt.Errorf("mount %s: %w", r.Path, err)
		}
		i, taken := slices.BinarySearchFunc(t.patterns, r, func(a, b *route) int { return a.pattern.compare(b.pattern) })
		switch {
		case taken || t.literal[r.Path] != nil:
			return fmt.Errorf("mount %s: another route matches the same paths", r.Path)
		case strings.Contains(r.Path, "{"):
			t.patterns = slices.Insert(t.patterns, i, r)
		default:
			t.literal[r.Path] = r
		}
	}
	s.routes.Store(t)
	return nil
}

// find returns the most specific route that matches path, or nil.
func (t *routeTable) find(path string) *route {
	if r := t.literal[path]; r != nil {
		return r
	}
	for _, r := range t.patterns {
		if _, ok := r.pattern.match(path, ""); ok && (r.Matches == nil || r.Matches(path)) {
			return r
		}
	}
	return nil
}
