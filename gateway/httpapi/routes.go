package httpapi

import (
	"encoding/json"
	"errors"
	"io/fs"
	"strings"
	"sync"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/gateway/wire"
)

// methodPath is the path prefix of all API methods.
const methodPath = "/v1/"

// addMethods adds a route for each method that clients may call, and for the list of methods.
func (s *Server) addMethods() error {
	var routes []*route
	s.methodRoutes = map[string]*route{}
	for _, m := range s.registry.PublicMethods() {
		r := s.newRoute(Route{
			Path: methodPath + m.Name, Name: m.Name, Methods: []string{fasthttp.MethodPost}, MaxBodyBytes: wire.MaxMessageBytes, Serve: s.serveCall,
		}, m)
		if m.Open {
			r.MaxBodyBytes = maxOpenBytes
		}
		if !m.ReadOnly() {
			r.requestID = m.New().ProtoReflect().Descriptor().Fields().ByName("request_id")
		}
		routes = append(routes, r)
		s.methodRoutes[string(m.New().ProtoReflect().Descriptor().FullName())] = r
	}
	return errors.Join(s.addRoutes(routes), s.Mount(
		constantPage(methodPath, "methods", "application/json", func() []byte { return listPage(Describe(s.registry.PublicMethods())) }),
		Route{Path: wire.SocketPath, Name: "websocket", Methods: []string{fasthttp.MethodGet}, Serve: func(*Exchange) *Problem {
			return NewProblem(fasthttp.StatusUpgradeRequired, errUpgradeRequired)
		}},
	))
}

// addHome serves the files of page, or a one-line introduction if page is nil.
func (s *Server) addHome(page fs.FS, tiles MapConfig, connect []string) error {
	if page != nil {
		return s.addStaticFiles(page, tiles, connect...)
	}
	return s.Mount(constantPage("/", "index", "text/plain; charset=utf-8", func() []byte {
		return []byte("This is Kith. POST " + methodPath + "<Service>.<Method> calls a method; GET " + methodPath + " lists them.\n")
	}))
}

// constantPage returns a route whose content is rendered at the first request.
func constantPage(path, name, contentType string, render func() []byte) Route {
	body := sync.OnceValue(render)
	return Route{Path: path, Name: name, Serve: func(x *Exchange) *Problem {
		x.Ctx.SetContentType(contentType)
		x.Ctx.SetBody(body())
		return nil
	}}
}

// A MethodList describes the methods of the API. It is the response of GET /v1/, and
// `kith call` uses it.
type MethodList struct {
	Methods  []MethodInfo           `json:"methods"`
	Types    map[string][]FieldInfo `json:"types"` // the message types of fields
	Enums    map[string][]string    `json:"enums"`
	Contract uint32                 `json:"contract"` // the server's latest API contract version; see MethodInfo.Since
}

// A MethodInfo describes one method.
type MethodInfo struct {
	Name    string      `json:"name"`
	Path    string      `json:"path"`
	Kind    string      `json:"kind"`  // "command" or "query"
	On      string      `json:"on"`    // the entity kind that handles the method, or "gateway" if it is HTTP-only
	Since   uint32      `json:"since"` // the contract version that introduced the method
	Request []FieldInfo `json:"request"`

	Open     bool   `json:"open,omitempty"`      // no token is required
	AsUser   string `json:"as_user,omitempty"`   // scope that a server key needs to call the method as a user
	AsTenant string `json:"as_tenant,omitempty"` // scope that a server key needs to call the method as the tenant
}

// A FieldInfo describes a field of a request or of a nested message.
type FieldInfo struct {
	Name     string `json:"name"`
	Type     string `json:"type"`
	Repeated bool   `json:"repeated,omitempty"`
	OneOf    string `json:"one_of,omitempty"` // name of the oneof group, in which at most one field may be set
}

// Describe returns the schema of methods, including the types and enums that their requests use.
func Describe(methods []*entity.Method) MethodList {
	all := MethodList{Contract: entity.Contract, Methods: []MethodInfo{}, Types: map[string][]FieldInfo{}, Enums: map[string][]string{}}
	for _, m := range methods {
		kind := "command"
		if m.ReadOnly() {
			kind = "query"
		}
		info := MethodInfo{
			Name: m.Name, Path: methodPath + m.Name, Kind: kind, On: strings.ToLower(m.On.String()),
			Since: m.Since, Request: all.fields(m.New().ProtoReflect().Descriptor()), Open: m.Open, AsTenant: ScopeName(m.AsTenant),
		}
		if m.Gateway {
			info.On = "gateway"
		}
		if !m.Internal && !m.Open {
			info.AsUser = ScopeName(m.AsUser)
		}
		all.Methods = append(all.Methods, info)
	}
	return all
}

// listPage encodes a MethodList as indented JSON.
func listPage(l MethodList) []byte {
	b, err := json.MarshalIndent(l, "", "  ")
	if err != nil {
		panic(err) // A MethodList always marshals.
	}
	return append(b, '\n')
}

// fields describes the fields of a message, and adds their types to l.
func (l *MethodList) fields(message protoreflect.MessageDescriptor) []FieldInfo {
	fields := []FieldInfo{}
	for i := range message.Fields().Len() {
		f := message.Fields().Get(i)
		field := FieldInfo{Name: string(f.Name()), Type: f.Kind().String(), Repeated: f.IsList()}
		if one := f.ContainingOneof(); one != nil && !one.IsSynthetic() {
			field.OneOf = string(one.Name())
		}
		switch f.Kind() {
		case protoreflect.MessageKind:
			field.Type = typeName(f.Message())
			if _, known := l.Types[field.Type]; !known {
				l.Types[field.Type] = nil // The placeholder stops infinite recursion on recursive types.
				l.Types[field.Type] = l.fields(f.Message())
			}
		case protoreflect.EnumKind:
			field.Type = typeName(f.Enum())
			l.Enums[field.Type] = enumNames(f.Enum())
		}
		fields = append(fields, field)
	}
	return fields
}

// typeName returns a type's name without its package. Nested types keep their parent's name, which makes
// them unique.
func typeName(d protoreflect.Descriptor) string {
	return string(d.FullName()[len(d.ParentFile().Package())+1:])
}

func enumNames(e protoreflect.EnumDescriptor) []string {
	var names []string
	for i := range e.Values().Len() {
		names = append(names, string(e.Values().Get(i).Name()))
	}
	return names
}
